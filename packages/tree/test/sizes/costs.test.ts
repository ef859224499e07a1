/** The estimates by which a leader admits writes. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { NodeOperation, Operation, ValueOperation } from "../../src/index.ts";
import { Cluster } from "../support/cluster.ts";

const path = fc
  .array(fc.constantFrom("a", "a-b", "b"), { minLength: 1, maxLength: 5 })
  .map((names) => `/global/${names.join("/")}`);
const data = fc.nat(20).map((length) => new Uint8Array(length));
const version = -1;
const part: fc.Arbitrary<NodeOperation> = fc.oneof(
  fc.tuple(path, data, fc.boolean()).map(([at, bytes, isSequential]) => {
    return create(at, bytes, isSequential ? "persistent-sequential" : "persistent");
  }),
  fc.record({ path, data }).map((it) => ({ kind: "set", version, ...it }) as const),
  path.map((at) => ({ kind: "delete", path: at, version }) as const),
);
const step: fc.Arbitrary<ValueOperation> = fc.oneof(
  fc.record({ path, data }).map((it) => ({ kind: "put", owner: 0, ...it }) as const),
  path.map((at) => ({ kind: "clear", path: at }) as const),
);
const write: fc.Arbitrary<Operation> = fc.oneof(
  fc.array(part, { maxLength: 3 }).map((operations) => ({ kind: "multi", operations }) as const),
  fc.array(step).map((operations) => ({ kind: "values", operations }) as const),
);

function create(
  at: string,
  bytes = new Uint8Array(0),
  mode: "persistent" | "persistent-sequential" = "persistent",
) {
  return { kind: "create", path: at, data: bytes, mode, ttlMs: 0, parents: true } as const;
}

test("no write takes more than its cost, whatever is applied after the estimate", async () => {
  const property = fc.property(fc.array(write), (writes) => {
    const cluster = new Cluster("global");
    const { tree } = cluster;
    const costs = writes.map((operation) => tree.costs.of({ operation, session: 0 }));
    for (const [at, operation] of writes.entries()) {
      const { znodes, growth } = costs[at]!;
      const before = tree.footprint;
      const changes = cluster.apply(operation).transactions.flatMap((it) => it.changes);
      expect(new Set(changes.map((it) => it.path)).size).toBeLessThanOrEqual(znodes);
      expect(tree.footprint.heapBytes - before.heapBytes).toBeLessThanOrEqual(growth.heapBytes);
      expect(tree.footprint.dataBytes - before.dataBytes).toBeLessThanOrEqual(growth.dataBytes);
    }
  });
  await fc.assert(property, { seed: 120, numRuns: 200 });
});

test("an ancestor counts once, however many parts share it", () => {
  const paths = ["/a/b/1", "/c/1", "/a/b/2", "/a/b", "/a-b/1"];
  const operation = { kind: "multi", operations: paths.map((at) => create(at)) } as const;
  const { znodes } = new Cluster("global").tree.costs.of({ operation, session: 0 });
  expect(znodes).toBe(paths.length + ["/a", "/a-b", "/c"].length);
});

test("a deleted value does not pay for more ancestors than it makes room for", () => {
  const cluster = new Cluster("global");
  cluster.create("/global/old", "x".repeat(1_000));
  const swap = (depth: number): Operation => {
    const added = create(`/global${"/a".repeat(depth)}`);
    return { kind: "multi", operations: [{ kind: "delete", path: "/global/old", version }, added] };
  };
  expect([2, 30].map((depth) => cluster.tree.isGrowth(swap(depth)))).toEqual([false, true]);
});
