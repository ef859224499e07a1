import { type Jumps, shownAt } from "../authority/jumps.ts";
import type { Revisions } from "../nodes/stat.ts";
import { leaseIdOf } from "./lease-records.ts";
import { order, type ValueTest } from "./operation.ts";
import type { Value } from "./value.ts";

/** Whether a test reads a revision. */
export function isOfRevision({ target }: ValueTest): boolean {
  return target === "created" || target === "modified";
}

/**
 * Whether a value passes a test. A missing value fails every test of its data, and its other
 * properties are 0. `revisions` default to the value's zxids.
 */
export function passes(
  test: ValueTest,
  value: Value | undefined,
  jumps: Jumps,
  revisions?: Revisions,
): boolean {
  if (test.target === "data") {
    return value !== undefined && isAmong(test.orders, compareBytes(value.data, test.operand));
  }
  if (value === undefined) return isAmong(test.orders, -test.operand);
  if (test.target === "lease") return isAmong(test.orders, leaseIdOf(value) - test.operand);
  const { version, czxid, mzxid, former } = value.stat;
  if (test.target === "version") return isAmong(test.orders, BigInt(version + 1) - test.operand);
  const index = revisions?.[test.target] ?? (test.target === "created" ? czxid : mzxid);
  const kept = test.target === "created" ? former?.czxid : former?.mzxid;
  return isAmong(test.orders, BigInt(kept || shownAt(jumps, index)) - test.operand);
}

function isAmong(orders: number, difference: bigint | number): boolean {
  const found = difference < 0 ? order.less : difference > 0 ? order.greater : order.equal;
  return (orders & found) !== 0;
}

function compareBytes(one: Uint8Array, other: Uint8Array): number {
  const length = Math.min(one.length, other.length);
  for (let at = 0; at < length; at += 1) {
    if (one[at] !== other[at]) return (one[at] ?? 0) - (other[at] ?? 0);
  }
  return one.length - other.length;
}
