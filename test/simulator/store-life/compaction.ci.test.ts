/** The setting of automatic compaction, through the life of a store. */
import { AutoCompactor } from "@meridian/doors";
import { nodeOf } from "@meridian/doors/harness";
import type { Part } from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";
import { compactionAgeMark, storeMark } from "@meridian/tree";
import { expect, test } from "vitest";
import { a, b } from "../zones/staged.ts";
import { storeStage, withDoors } from "./store-stage.ts";

const root = "/stores/s";
const keeping = (retentionMs: number, retentionRevisions = 0) => ({
  autoCompaction: { retentionMs, retentionRevisions },
});
const off = { autoCompaction: undefined };

function withCompactor(part: Part): Part {
  const { member } = part;
  const compactor = new AutoCompactor({ ...nodeOf(member), clock: member.clock, log: silentLog });
  return { ...withDoors(part), stop: () => (compactor.stop(), part.stop()) };
}

test("a new etcd store keeps an hour, and a removed one returns with its own setting", async () => {
  const { create, set, remove } = await storeStage();
  expect(await create("s")).toMatchObject(keeping(3_600_000));
  expect(await create("zk", { protocol: "zookeeper" })).toMatchObject(off);
  expect(await create("never", keeping(0))).toMatchObject(off);
  expect(await set("s", keeping(0, 500))).toMatchObject(keeping(0, 500));
  expect(await set("s", { quotaBytes: 9_000 })).toMatchObject(keeping(0, 500));
  for (const name of ["s", "never"]) await remove(name, false);
  expect(await create("s")).toMatchObject(keeping(0, 500));
  expect(await create("never")).toMatchObject(off);
  await remove("s", false);
  expect(await create("s", keeping(0))).toMatchObject(off);
  await expect(set("zk", keeping(5_000))).rejects.toThrow("only an etcd store");
  await expect(set("s", keeping(999))).rejects.toThrow("at least 1 s");
  await expect(set("s", keeping(5_000, 5))).rejects.toThrow("either a time or a number");
});

test("compaction goes on after a move and a restore, with no age from before", async () => {
  const { create, restore, client, done, run, etcd, treeOf } = await storeStage(withCompactor);
  await create("s", keeping(20_000));
  const put = async (home: string) => {
    const { kv, call, store } = etcd("s", home);
    const door = {
      kind: "put",
      path: `${root}/${storeMark}/door`,
      data: Buffer.of(),
      owner: 0,
    } as const;
    await done(store.write([door]));
    return (await done(kv.put({ key: Buffer.from("/k"), value: Buffer.of(1) }, call))).header
      .revision;
  };
  const compacted = (home: string) => {
    const { revisions } = etcd("s", home).store;
    return revisions.shown(revisions.compacted);
  };
  const isCompactedInTime = async (home: string, last: number) => {
    await run(19_000);
    expect(compacted(home)).toBeLessThan(last);
    await run(8_000);
    expect(compacted(home)).toBe(last);
  };
  // The old home's note must name an index that the new home has yet to reach.
  for (let count = 0; count < 100; count += 1)
    await done(client.create(`/z/n${count}`, "", { parents: true }));
  await put(a);
  await run(17_000);
  expect(treeOf(a).stat(`${root}/${compactionAgeMark}`)).toBeDefined();
  await done(client.zones.move(root, b));
  await isCompactedInTime(b, await put(b));
  const content = {
    protocol: "etcd",
    revision: 9,
    nodes: [{ path: "/", stat: {} }],
    leases: [],
  } as const;
  expect(await done(restore("s", content))).toMatchObject(keeping(20_000));
  await run(15_000);
  await isCompactedInTime(b, await put(b));
});
