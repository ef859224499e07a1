/** Automatic compaction by the members of one group, on virtual time. */
import { GroupMember } from "@meridian/replica";
import { Scene } from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";
import { type AutoCompaction, type Operation, storeMark, storesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { AutoCompactor } from "../../../src/etcd/compaction/auto-compactor.ts";
import { nodeOf } from "../support/door-node.ts";
import { servicesAt } from "../support/services.ts";

const root = "/global/s";
const key = Buffer.from("/directory/k");
const retentionMs = 30_000;
const yearMs = 365 * 86_400_000;

/** A group with the store `s`. Its members log into `warnings`. */
async function started(voters: number, first: AutoCompaction | undefined) {
  const plan = { cluster: "global", voters };
  const scene = new Scene(5, [plan]);
  const warnings: string[] = [];
  const log = { ...silentLog, warn: (facts: object) => void warnings.push(JSON.stringify(facts)) };
  const group = await scene.group(plan, {
    limits: { snapshotEntries: 20, keptEntries: 10 },
    make(options) {
      const member = new GroupMember(options);
      const compactor = new AutoCompactor({ ...nodeOf(member), clock: options.clock, log });
      const stop = () => (compactor.stop(), member.stop());
      return { member, services: () => member.services(), stop };
    },
  });
  const done = <T>(work: Promise<T>) => scene.clock.settled(work);
  const door = () => servicesAt(group, group.leader!, root);
  const submit = async (operation: Operation) => {
    await group.led();
    const { result } = await done(door().store.submit(operation));
    expect(result.kind).not.toBe("failed");
  };
  const write = (path: string, data = "") =>
    submit({
      kind: "values",
      operations: [{ kind: "put", path, data: Buffer.from(data), owner: 0 }],
    });
  const set = async (autoCompaction: AutoCompaction | undefined): Promise<void> => {
    const record = { id: "1", name: "s", protocol: "etcd", root, port: 1, state: "serving" };
    const data = Buffer.from(JSON.stringify([{ ...record, autoCompaction }]));
    const kind = (await group.led()).tree.stat(storesPath) ? "set" : "create";
    const rest = { version: -1, mode: "persistent", ttlMs: 0, parents: true };
    await submit({ kind, path: storesPath, data, ...rest } as Operation);
  };
  await set(first);
  await write(`${root}/${storeMark}/door`);
  /** When each revision was sent. */
  const sentAtMs = new Map<number, number>();
  const put = async (value = Buffer.of(1)): Promise<number> => {
    await group.led();
    const [{ kv, call }, atMs] = [door(), scene.clock.nowMs()];
    const { revision } = (await done(kv.put({ key, value }, call))).header;
    sentAtMs.set(revision, atMs);
    return revision;
  };
  const compacted = () => door().store.revisions.compacted;
  return {
    scene,
    group,
    warnings,
    set,
    write,
    put,
    compacted,
    remove: () => {
      const { kv, call } = door();
      return done(kv.deleteRange({ key, range_end: Buffer.of() }, call));
    },
    lastIndex: () => group.leader!.tree.appliedIndex,
    /** The age of the write at the compaction; Infinity before the first. */
    keptMs: () => scene.clock.nowMs() - (sentAtMs.get(compacted()) ?? -Infinity),
    read: (revision: number) => {
      const { kv, call } = door();
      return done((async () => await kv.range({ key, range_end: Buffer.of(), revision }, call))());
    },
    compact: (revision: number) => {
      const { kv, call } = door();
      return done(kv.compact({ revision }, call));
    },
  };
}

test("by age, a store keeps up to about two retentions, and is compacted in each", async () => {
  const { scene, put, compacted, keptMs, read, warnings } = await started(1, { retentionMs });
  const first = await put();
  const compactions = new Set<number>();
  for (let second = 1; second <= 140; second += 1) {
    await scene.run(1_000);
    await put();
    expect(keptMs()).toBeGreaterThanOrEqual(retentionMs);
    expect(Math.min(keptMs(), second * 1_000)).toBeLessThan(2.3 * retentionMs);
    if (compacted() > 0) compactions.add(compacted());
  }
  expect([compactions.size, warnings]).toEqual([4, []]);
  await expect(read(first)).rejects.toThrow("required revision has been compacted");
  expect((await read(compacted())).kvs).toHaveLength(1);
});

test.each([{ retentionMs: 5_000 }, { retentionRevisions: 1 }])(
  "with %o, an idle store gets no entry, and a busy neighbour does not end its last revision",
  async (retention) => {
    const { scene, set, put, write, compacted, lastIndex, read } = await started(1, undefined);
    const revisions = [await put(), await put(), await put()];
    await set(retention);
    for (let second = 0; second < 12; second += 1) {
      await write("/global/neighbour");
      await scene.run(1_000);
    }
    expect(compacted()).toBe(revisions.at("retentionMs" in retention ? -1 : -2));
    const before = lastIndex();
    await scene.run(310_000);
    expect(lastIndex()).toBe(before);
    expect((await read(revisions.at(-1)!)).kvs).toHaveLength(1);
  },
);

test("the removal of an empty directory does not end the last revision", async () => {
  const { scene, group, put, remove, read } = await started(1, { retentionMs: 1_000 });
  await put();
  const { revision } = (await remove()).header;
  await scene.run(70_000);
  expect(group.leader!.tree.stat(`${root}/directory`)).toBeUndefined();
  expect((await read(revision)).kvs).toEqual([]);
});

test("a store gets no entry before the setting, or after it", async () => {
  const { scene, set, put, compacted, lastIndex } = await started(1, undefined);
  for (const retention of [undefined, { retentionMs: 1_000 }, undefined]) {
    await set(retention);
    const [before, last] = [compacted(), await put()];
    await scene.run(10_000);
    expect([compacted(), lastIndex() > last]).toEqual(retention ? [last, true] : [before, false]);
  }
});

test("by count, a store keeps its own writes, and is compacted every five minutes", async () => {
  const { scene, put, write, compacted } = await started(1, { retentionRevisions: 25 });
  await scene.run(1_000);
  const revisions: number[] = [];
  for (let round = 0; round < 2; round += 1) {
    const before = compacted();
    for (let count = 0; count < 40; count += 1) {
      revisions.push(await put());
      await write("/global/neighbour");
      await write(`${root}/${storeMark}/door`, `${count}`);
    }
    await scene.run(280_000);
    expect(compacted()).toBe(before);
    await scene.run(20_000);
    expect(compacted()).toBe(revisions.at(-26));
  }
});

test("a program that compacts well within the retention is never overtaken", async () => {
  const { scene, put, compact, compacted } = await started(1, { retentionMs });
  let earlier = await put();
  // Kubernetes compacts to the revision that it saw one interval before.
  for (let round = 0; round < 30; round += 1) {
    await scene.run(retentionMs / 12);
    const seen = await put();
    await compact(earlier);
    expect(compacted()).toBe(earlier);
    earlier = seen;
  }
});

test.each([1, 3])(
  "with %i voters, leaders that restart often and clocks that jump neither stop nor hasten it",
  async (voters) => {
    const { scene, group, put, keptMs } = await started(voters, { retentionMs });
    for (let round = 0; round < 24; round += 1) {
      await put();
      for (const name of group.names)
        group.life(name).clock.shiftWall((scene.random() - 0.3) * yearMs);
      for (let second = 0; second < 5; second += 1) {
        await scene.run(1_000);
        expect(keptMs()).toBeGreaterThanOrEqual(retentionMs);
      }
      // No member lives as long as the retention.
      for (const name of round % 3 === 2 ? group.names : [group.leader!.place.node]) {
        group.crash(name);
        await group.boot(name);
      }
    }
    await put();
    expect(keptMs()).toBeLessThan(5 * retentionMs);
  },
);

test("a follower that becomes the leader need not wait another retention", async () => {
  const { scene, group, put, compacted } = await started(3, { retentionMs });
  await scene.run(retentionMs + 1_000);
  const last = await put();
  await scene.run(retentionMs - 5_000);
  expect(compacted()).toBe(0);
  group.crash(group.leader!.place.node);
  await scene.run(10_000);
  expect(compacted()).toBe(last);
});
