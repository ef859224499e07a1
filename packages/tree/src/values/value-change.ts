import { isWithin } from "@meridian/zones";
import type { Change, Transaction } from "../change.ts";
import { leasedIn } from "./lease-records.ts";
import { hasValueIn, type Value } from "./value.ts";

/**
 * The effect of one change on the value of its path. At least one of the old and new values is
 * defined.
 */
export interface ValueChange {
  readonly path: string;
  readonly before: Value | undefined;
  readonly after: Value | undefined;
  readonly change: Change;
}

/**
 * Returns a transaction's effects on the values at or below a path, in order. Returns undefined if
 * it replaced a node there while versions were not being kept.
 */
export function valueChangesOf(
  transaction: Transaction,
  within: string,
): readonly ValueChange[] | undefined {
  const { changes, replaced = [] } = transaction;
  const leased = leasedIn(transaction);
  let next = 0;
  const found: ValueChange[] = [];
  for (const change of changes) {
    const { path, kind } = change;
    const former = kind !== "created" && replaced[next]?.path === path ? replaced[next] : undefined;
    if (former !== undefined) next += 1;
    if (!isWithin(path, within)) continue;
    if (kind !== "created" && former === undefined) return undefined;
    const before = valueIn(former, leased);
    const after = valueIn(change, leased);
    if ((before ?? after) !== undefined) found.push({ path, before, after, change });
  }
  return found;
}

function valueIn(change: Change | undefined, leased: (value: Value) => Value): Value | undefined {
  const isValue = change !== undefined && change.kind !== "deleted" && hasValueIn(change);
  return isValue ? leased(change) : undefined;
}
