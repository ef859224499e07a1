/** What eventual zones keep for later merges counts toward a tree's memory. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { NodeOperation } from "../../src/index.ts";
import { bytes } from "../support/bytes.ts";
import { Cluster, zones } from "../support/cluster.ts";

const maps = { prefix: "/maps", consistency: "eventual", conflict: "map" } as const;
const clusterOf = (name: string) => new Cluster(name, { zones: [...zones, maps] });
const mapOf = (length: number): string =>
  JSON.stringify(Object.fromEntries(Array.from({ length }, (_, at) => [at.toString(36), 0])));
const creation = (path: string, text: string) => {
  const traits = { mode: "persistent", ttlMs: 0, parents: true } as const;
  return { kind: "create", path, data: bytes(text), ...traits } as const;
};

test("the fields of a map count, in the estimate and in the tree", () => {
  const eu = clusterOf("eu");
  const operation = creation("/maps/a", mapOf(5_000));
  const { growth } = eu.tree.costs.of({ operation, session: 0 });
  const before = eu.tree.footprint.heapBytes;
  eu.apply(operation);
  const grown = eu.tree.footprint.heapBytes - before;
  expect(grown).toBeGreaterThan(150 * 5_000);
  expect(growth.heapBytes).toBeGreaterThanOrEqual(grown);
  const smaller = { kind: "set", path: "/maps/a", data: bytes(mapOf(4_999)), version: -1 } as const;
  expect(eu.tree.isGrowth(smaller)).toBe(false);
  const repeated = { kind: "multi", operations: [smaller, smaller] } as const;
  expect(eu.tree.costs.of({ operation: repeated, session: 0 }).znodes).toBeGreaterThan(500);
  expect(eu.tree.costs.hasHeavy).toBe(true);
});

test("a deletion counts until it is forgotten", () => {
  const eu = clusterOf("eu");
  const before = eu.tree.footprint.heapBytes;
  eu.create("/shared/a", "");
  eu.apply({ kind: "delete", path: "/shared/a", version: -1 });
  expect(eu.tree.footprint.heapBytes - before).toBeGreaterThan(700);
});

const path = fc.constantFrom("/shared/a", "/shared/a/b", "/maps/a", "/maps/a/b");
const part: fc.Arbitrary<NodeOperation> = fc
  .tuple(fc.nat(2), path, fc.nat(9))
  .map(([is, at, n]) => {
    if (is === 0) return creation(at, mapOf(n));
    const write =
      is === 1 ? { kind: "set" as const, data: bytes(mapOf(n)) } : { kind: "delete" as const };
    return { ...write, path: at, version: -1 };
  });

test("the count depends on the content alone, after merges and undone writes too", async () => {
  const step = fc.tuple(fc.boolean(), fc.boolean(), fc.array(part, { minLength: 1, maxLength: 2 }));
  const property = fc.property(fc.array(step, { minLength: 20 }), (steps) => {
    const [eu, us] = [clusterOf("eu"), clusterOf("us")];
    eu.seed(us);
    us.seed(eu);
    for (const [isEu, pulls, operations] of steps) {
      const [own, other] = isEu ? [eu, us] : [us, eu];
      own.apply({ kind: "multi", operations });
      if (pulls) other.pull(own);
    }
    const { heapBytes } = eu.tree.footprint;
    eu.restart();
    expect(eu.tree.footprint.heapBytes).toBe(heapBytes);
  });
  await fc.assert(property, { seed: 120, numRuns: 100 });
});
