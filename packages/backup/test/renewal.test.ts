import { expect, test } from "vitest";
import {
  chooseBackup,
  createBackup,
  listBackups,
  type Moment,
  readBackups,
  stateAt,
} from "../src/index.ts";
import { MemoryStore } from "./memory-store.ts";
import { TickingPlatform } from "./ticking-platform.ts";

const minuteMs = 60_000;

/** Runs a continuous backup until the platform stops, taking a new snapshot every minute. */
async function followed(platform: TickingPlatform) {
  const store = new MemoryStore();
  const failures: string[] = [];
  const last = await createBackup(platform.client, store, {
    path: "/",
    follow: true,
    renewMs: minuteMs,
    nowMs: () => platform.nowMs,
    onRenewalFailed: ({ message }) => failures.push(message),
  });
  const backups = await listBackups(store);
  const countAt = async (moment: Moment): Promise<number> => {
    const choice = await chooseBackup(await readBackups([store]), { path: "/count" }, moment);
    if (choice === undefined) throw new Error(`no backup for ${moment}`);
    const { nodes, damages } = await stateAt(store, choice.manifest, choice.moment);
    expect(damages).toEqual([]);
    return Number(Buffer.from(nodes.get("/count")?.data ?? "", "base64").toString());
  };
  return { store, backups, countAt, failures, last };
}

test.each([0, 5_000, -5_000])(
  "every moment can be restored across new snapshots, with clocks %i ms apart",
  async (skewMs) => {
    const platform = new TickingPlatform({ endMs: 4 * minuteMs, skewMs });
    const { backups, countAt, last } = await followed(platform);
    expect(backups.length).toBeGreaterThanOrEqual(3);
    expect(last).toEqual(backups.at(-1));
    for (const [at, { untilMs }] of backups.slice(0, -1).entries()) {
      const next = backups[at + 1];
      expect(untilMs - (next?.startedMs ?? 0)).toBeLessThan(20_000);
    }
    // Before the first snapshot there is nothing to restore.
    for (let count = 20; count < platform.times.length; count += 1) {
      expect(await countAt(platform.times[count] ?? 0)).toBe(count);
    }
    for (let count = 20; count < platform.times.length; count += 5) {
      expect(await countAt(`eu-west@${count}`)).toBe(count);
    }
    expect(await countAt(Infinity)).toBe(platform.times.length - 1);
  },
);

test("a new snapshot that fails leaves nothing behind, and the old backup goes on", async () => {
  const openError = (stream: number) => (stream === 2 ? new Error("overloaded") : undefined);
  const platform = new TickingPlatform({ endMs: 2.5 * minuteMs, openError });
  const { backups, countAt, failures } = await followed(platform);
  expect(failures).toEqual(["overloaded"]);
  expect(backups.map(({ isWhole }) => isWhole)).toEqual([true, true]);
  const [first, second] = backups;
  expect((second?.startedMs ?? 0) - (first?.startedMs ?? 0)).toBeGreaterThanOrEqual(2 * minuteMs);
  expect(await countAt(Infinity)).toBe(platform.times.length - 1);
});

test("a new backup that falls behind after its snapshot keeps its moments", async () => {
  const platform = new TickingPlatform({ endMs: 1.5 * minuteMs });
  platform.lostStream = 2;
  const { backups, failures } = await followed(platform);
  expect(failures).toHaveLength(1);
  expect(backups.map(({ endedBy }) => endedBy)).toEqual(["stopped", "behind"]);
});

test("a backup that is refused before it is whole leaves nothing behind", async () => {
  const refusal = Object.assign(new Error("a node is hidden"), { code: "PERMISSION_DENIED" });
  const platform = new TickingPlatform({ openError: () => refusal });
  const store = new MemoryStore();
  // Each clock read advances time far enough to flush the first part of the snapshot.
  const nowMs = (): number => (platform.nowMs += 5_000);
  const creating = createBackup(platform.client, store, { path: "/", follow: false, nowMs });
  await expect(creating).rejects.toBe(refusal);
  expect(await listBackups(store)).toEqual([]);
});
