/** The history and the leases that etcd clients leave in the fixture and later read back. */
import { until } from "../../system/support/condition.ts";
import { askEtcd, base64, type EtcdDoor, watch, writerAt } from "../version-2/doors.ts";
import type { Platform } from "../version-2/platform.ts";

const key = base64("/history");
const lease = "3003";
const leaseSeconds = 3_600;
const checkpointSeconds = 60;

/** Writes five revisions of a key, and compacts the first. Snapshots follow. */
export async function writeHistory(platform: EtcdDoor): Promise<void> {
  const { ask, put } = writerAt(platform);
  await put("/history-began", "");
  for (const value of ["compacted", "oldest", "deleted next"]) await put("/history", value);
  await ask("kv/deleterange", { key });
  await put("/history", "created again");
  await ask("kv/compaction", { revision: (await firstRevision(platform)) + 2 });
}

/** Grants a lease that is never renewed, and attaches a key. */
export async function writeLease(platform: Platform): Promise<void> {
  const { ask, put } = writerAt(platform);
  await ask("lease/grant", { ID: lease, TTL: leaseSeconds });
  await put("/checkpointed", "with its lease", { lease });
}

/** Waits until the leader has recorded how much of the lease is used. */
export async function untilCheckpoint(platform: Platform): Promise<void> {
  await until("a checkpoint", checkpointSeconds * 1_000, async () => {
    return (await secondsUsed(platform)) > checkpointSeconds + 10 || undefined;
  });
}

/** Reads each old revision, replays them, and reads the leases. */
export async function readHistory(platform: Platform): Promise<object> {
  const first = await firstRevision(platform);
  const revisions: object[] = [];
  for (let step = 1; step <= 5; step += 1) {
    revisions.push(await askEtcd(platform, "kv/range", { key, revision: first + step }));
  }
  const replayed = await watch(platform, { key, start_revision: first + 3, prev_kv: true }, 3);
  return {
    revisions,
    replayed,
    lease: await askEtcd(platform, "lease/timetolive", { ID: lease, keys: true }),
    continuesFromCheckpoint: (await secondsUsed(platform)) >= checkpointSeconds,
  };
}

/** The revision before the first one of `/history`. */
export async function firstRevision(platform: EtcdDoor): Promise<number> {
  const { kvs = [] } = await askEtcd(platform, "kv/range", { key: base64("/history-began") });
  return Number(kvs[0]?.create_revision);
}

async function secondsUsed(platform: Platform): Promise<number> {
  const url = `http://${platform.addressOf("etcd")}/v3/lease/timetolive`;
  const response = await fetch(url, { method: "POST", body: JSON.stringify({ ID: lease }) });
  return leaseSeconds - Number(((await response.json()) as { TTL: string }).TTL);
}
