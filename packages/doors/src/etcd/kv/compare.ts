import { order, testTargets, type ValueTest } from "@meridian/tree";
import { bigintOf } from "../protocol/integers.ts";
import type { Compare } from "../protocol/messages.ts";

const { less, equal, greater } = order;
const all = less + equal + greater;
/** The orders that pass, indexed by etcd's compare result. */
const ordersByResult = [equal, greater, less, less + greater];
/** The field of a compare that holds the operand for each numeric target. */
const operands = {
  version: "version",
  created: "create_revision",
  modified: "mod_revision",
  lease: "lease",
} as const;

/** The test that a compare makes of each of its keys. */
export function testOf(compare: Compare): ValueTest {
  // In etcd, an unknown result always passes, and an unknown target equals every operand.
  const orders = ordersByResult[compare.result] ?? all;
  const target = testTargets[compare.target];
  if (target === undefined) {
    return { target: "version", orders: (orders & equal) === 0 ? 0 : all, operand: 0n };
  }
  if (target === "data") return { target, orders, operand: compare.value ?? new Uint8Array(0) };
  const operand = bigintOf(compare[operands[target]]);
  // Revisions and versions both start at 1, so such a test asks only whether the key exists.
  const isOfExistence = target !== "lease" && operand <= (orders === less ? 1n : 0n);
  return { target: isOfExistence ? "version" : target, orders, operand };
}

/** Whether a test passes by order rather than by equality. */
export function isOrdered({ orders }: ValueTest): boolean {
  return orders === less || orders === greater;
}
