import type { ValueOperation } from "@meridian/tree";
import { expect, test } from "vitest";
import { Scene } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3 };
const root = "/regions/us-west/store";

/** A cluster whose store has three prefixes of 3,000 keys. */
async function filled() {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const { replica } = await group.led();
  const write = (...operations: ValueOperation[]): number => {
    const operation = { kind: "values", operations } as const;
    return replica.propose({ session: 0, sequence: 0, acknowledged: 0, timeMs: 0, operation })!;
  };
  const [data, clear] = [
    Buffer.from("x"),
    (from: string, to: string) => write({ kind: "clear-keys", root, range: { from, to } }),
  ];
  for (const prefix of ["a", "b", "c"]) {
    const paths = Array.from({ length: 3_000 }, (_, at) => `${root}/${prefix}${at}`);
    write(...paths.map((path) => ({ kind: "put", path, data, owner: 0 }) as const));
  }
  await scene.run(500);
  const counts = () => group.members.map(({ tree }) => tree.stores.sizeOf(root).nodes);
  expect(counts()).toEqual([9_001, 9_001, 9_001]);
  return { scene, group, replica, clear, counts };
}

test("the followers know of a large delete's commit before the leader is busy with it", async () => {
  const { scene, group, replica, clear, counts } = await filled();
  const known: number[] = [];
  replica.listen({
    onApplied: () => known.push(...group.followers.map((it) => it.replica.status().commitIndex)),
  });
  const index = clear("\0", "\u00ff");
  await scene.run(500);
  expect([known.slice(0, 2), counts()]).toEqual([
    [index, index],
    [0, 0, 0],
  ]);
});

test("several deletes that are committed together leave the node a turn in between", async () => {
  const { scene, replica, clear, counts } = await filled();
  const times: number[] = [];
  replica.listen({ onApplied: () => times.push(scene.clock.nowMs()) });
  const keys: string[] = [];
  replica.tree.values.visitKeys(root, { from: "\0", to: undefined }, (key) => keys.push(key) > 0);
  for (const at of [0, 3_000, 6_000]) clear(keys[at]!, keys[at + 3_000] ?? "\u00ff");
  await scene.run(500);
  const [first = NaN, second = NaN, third = NaN] = times;
  expect([second - first, Math.round(third - second), counts()]).toEqual([0, 5, [0, 0, 0]]);
});
