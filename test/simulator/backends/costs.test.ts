/** Writes through a backend, and imports from it, stay within the region's memory. */
import { expect, test } from "vitest";
import { root, startRegion } from "./backed-region.ts";

const memoryBudget = { heapBytes: 2 ** 30, totalBytes: 2 ** 30, commandBytes: 300_000 };
const deep = (name: number, depth: number): string => `${root}/${name}${"/a".repeat(depth)}`;

test("a write that costs too much never reaches the backend", async () => {
  const { client, first, outcome } = await startRegion(1, { memoryBudget });
  const writes = client.writeAll(
    [200, 1].map((it) => ({ create: { path: deep(it, it), parents: true } })),
  );
  expect([await outcome(writes[0]!), await outcome(writes[1]!)]).toEqual(["TOO_LARGE", ""]);
  expect(Object.keys(first.values).filter((path) => path.includes("/200"))).toEqual([]);
});

test("a backend's transaction that costs too much is imported in parts", async () => {
  const { first, group, level, values } = await startRegion(2, { memoryBudget });
  await level();
  let most = 0;
  group.leader!.replica.listen({
    onApplied(_index, { transactions }) {
      for (const { changes } of transactions) most = Math.max(most, changes.length);
    },
  });
  const paths = Array.from({ length: 10 }, (_, at) => deep(at, 20));
  first.putLeased(paths, "x");
  await level();
  expect(Object.keys(values())).toEqual(paths);
  expect(most).toBeLessThan(150);
});

test("an import waits while the tree has no room, and ends once it has", async () => {
  const small = { heapBytes: 2 ** 30, totalBytes: 100_000 };
  const { scene, first, level, tree, values } = await startRegion(3, { memoryBudget: small });
  await level();
  for (let at = 0; at < 20; at += 1) first.put(deep(at, 500), "x");
  await scene.run(5_000);
  expect(tree().footprint.heapBytes).toBeLessThan(4.5 * 2 ** 20);
  small.totalBytes = 2 ** 30;
  await scene.run(2_000);
  await level();
  expect(Object.keys(values())).toHaveLength(20);
});
