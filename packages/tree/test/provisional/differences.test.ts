import { expect, test } from "vitest";
import type { Command, Operation } from "../../src/index.ts";
import { Cluster, codeOf, zones } from "../support/cluster.ts";

const most = Number.MAX_SAFE_INTEGER;

/** Adds a difference to a counter that another client has set to `value` in the meantime. */
function afterAdding(value: number, difference: number, how: Partial<Command> = {}) {
  const zone = { prefix: "/votes", consistency: "strict", degraded: "provisional" } as const;
  const cluster = new Cluster("global", { zones: [...zones, { ...zone, conflict: "counter" }] });
  cluster.create("/votes/a", String(value));
  const code = codeOf(cluster.apply(addition(difference), how));
  return [code, Buffer.from(cluster.tree.get("/votes/a")!.data).toString()];
}

function addition(difference: number): Operation {
  const [base, data] = [Buffer.from("0"), Buffer.from(String(difference))];
  return {
    kind: "multi",
    operations: [{ kind: "set", path: "/votes/a", data, version: -1, base }],
  };
}

test("a difference that would take a counter out of its range is refused", () => {
  expect(afterAdding(most - 2, 2)).toEqual(["", String(most)]);
  expect(afterAdding(most - 1, 2)).toEqual(["TOO_LARGE", String(most - 1)]);
  expect(afterAdding(1 - most, -2)).toEqual(["TOO_LARGE", String(1 - most)]);
});

test("an entry of an earlier release is applied as it was then", () => {
  expect(afterAdding(most, 1, { hasUnboundedSums: true })).toEqual(["", String(most + 1)]);
});
