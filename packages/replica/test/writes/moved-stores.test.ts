import { type Operation, zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { Scene } from "../harness/index.ts";

const plan = { cluster: "global", voters: 3 };
const keys = 4_000;
const store = { prefix: "/s", consistency: "strict" };
const moved = {
  from: "global",
  incarnation: 1,
  index: 0,
  since: 0,
  fence: 0,
  revision: 9,
  id: "1",
};

/** A global tier with a large store, and a function that changes the store's zone. */
async function filled() {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const { replica } = await group.led();
  const write = async (operation: Operation): Promise<void> => {
    replica.propose({ session: 0, sequence: 0, acknowledged: 0, timeMs: 0, operation });
    await scene.run(2_000);
  };
  const table = JSON.parse(Buffer.from(replica.tree.get(zonesPath)!.data).toString()) as object[];
  const setZone = (zone: object): Promise<void> => {
    const data = Buffer.from(JSON.stringify([...table, { ...store, ...zone }]));
    return write({ kind: "set", path: zonesPath, data, version: -1 });
  };
  await setZone({});
  const put = { kind: "put", data: Buffer.from("x"), owner: 0 } as const;
  const operations = Array.from({ length: keys }, (_, at) => ({ ...put, path: `/s/${at}` }));
  await write({ kind: "values", operations });
  return { trees: group.members.map(({ tree }) => tree), replica, setZone };
}

test("every member counts a sealed zone and renumbers a moved store by itself", async () => {
  const { trees, setZone } = await filled();
  const away = { home: "g", copiedBy: ["global"], moved };
  await setZone(away);
  expect(trees.map(({ stores }) => stores.isRenumbering)).toEqual([false, false, false]);
  await setZone({ ...away, moving: { to: "global", id: "2", isStore: true } });
  expect(trees.map(({ ranges }) => ranges.prepareDigest("/s", 1))).toEqual([false, false, false]);
});

test("an old home drops a store in steps", async () => {
  const { trees, replica, setZone } = await filled();
  await setZone({ home: "g", copiedBy: ["global"], moved });
  const counts = [replica.tree.nodeCount];
  replica.listen({ onApplied: () => void counts.push(replica.tree.nodeCount) });
  await setZone({ home: "g", moved });
  const steps = counts.slice(1).map((count, at) => counts[at]! - count);
  expect(steps.filter(Boolean)).toEqual([1_000, 1_000, 1_000, 1_000]);
  expect(trees.map((tree) => tree.countBelow("/s"))).toEqual([0, 0, 0]);
  expect(new Set(trees.map((tree) => tree.digest())).size).toBe(1);
});
