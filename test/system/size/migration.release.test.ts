/** The large values and old revisions of 0.4.0 move into files, while nodes are killed. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";

import { EtcdClient } from "../../benchmarks/size/etcd-client.ts";
import { fill, podOf, type Put } from "../../benchmarks/size/pods.ts";
import { StorePlatform } from "../stores/store-platform.ts";
import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { program } from "../support/program.ts";

const commit = "f158a394";
const count = 2_000;
const plan = { regions: { eu: { voters: 1 } }, processes: { eu: ["eu-1"] } };

test("nothing is lost, also on the way back before finalizing", async (context) => {
  context.skip(!hasEarlierRelease(commit), `needs commit ${commit} in the repository's history`);
  const released = join(earlierRelease(commit), "packages/cli/bin/meridian.js");
  const limits = { snapshotEntries: 20 };
  await using platform = await StorePlatform.start({ ...plan, limits }, released);
  using client = new EtcdClient((await platform.create("busy", "etcd"))("eu-1"));
  const data = join(platform.scratch.path, "eu-1");
  const snapshots = () => readdirSync(data).filter((name) => /^snapshot-\d/.test(name));
  const written: (Put & { revision: number })[] = [];
  const { key } = podOf("/", 0);

  /** Replaces every value, until there is a new snapshot. */
  const write = async (): Promise<void> => {
    const before = snapshots();
    await fill(client, { prefix: "/", count }, (put, revision) => {
      if (put.key.equals(key)) written.push({ ...put, revision });
    });
    await until("a snapshot", 20_000, () => {
      return (snapshots().length === 1 && !before.includes(snapshots().join())) || undefined;
    });
  };
  const restart = async (release: string, killsAfterMs: readonly number[] = []): Promise<void> => {
    platform.program = release;
    for (const ms of [...killsAfterMs, 0]) {
      await platform.stop("eu");
      platform.run("eu");
      await sleep(ms);
    }
    await until("it serves", 30_000, () => client.ping());
    expect(await client.list("/")).toBe(count);
  };
  const check = async (versions: typeof written): Promise<void> => {
    for (const { value, revision } of versions) {
      const { kvs } = await client.call("KV/Range", { key, revision });
      expect(kvs.map((it) => value.equals(it.value))).toEqual([true]);
    }
  };

  await write();
  await write();
  await restart(program, [700, 1_000, 1_400, 2_000]);
  await check(written);
  await write();
  await restart(program);
  await check(written);

  await restart(released);
  await check(written);
  await write();
  expect(readdirSync(data).filter((name) => name.includes("values-"))).toEqual([]);
  await restart(program);
  await until("the upgrade is finalized", 30_000, () => platform.must("fleet", "finalize"));
  await write();
  await restart(program, [1_000, 2_000]);
  await check(written);
  expect(statSync(join(data, snapshots()[0] ?? "")).size).toBeLessThan(count * 500);
});
