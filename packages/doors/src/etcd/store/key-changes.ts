import {
  isWithin,
  type Key,
  keyAt,
  noRole,
  switchMark,
  type Transaction,
  type ValueChange,
  valueChangesOf,
} from "@meridian/tree";
import type { KeyPlace } from "./present-keys.ts";

/** The effect of one change on its key. */
export interface KeyChange extends ValueChange {
  readonly key: Key;
}

/** The parts of a key change that a response needs. */
export type KeyVersions = Pick<KeyChange, "key" | "before" | "after">;

/**
 * The changes that a transaction made to keys at or below `within`. Undefined if the previous
 * values are unknown because the transaction predates the first door at `root`.
 */
export function keyChangesOf(
  root: string,
  transaction: Transaction,
  within: string = root,
): readonly KeyChange[] | undefined {
  const changes = valueChangesOf(transaction, within);
  if (changes === undefined) return undefined;
  const found: KeyChange[] = [];
  for (const { path, before, after, change } of changes) {
    const key = path === root ? undefined : keyAt(root, path);
    if (key !== undefined) found.push({ key, path, before, after, change });
  }
  return found;
}

/**
 * Like `keyChangesOf`, for a transaction of the history. Also undefined if a door in a node's file
 * would show the past of a deleted private store, or of a closed root whose accounts are deleted.
 * A later store at that root begins compacted.
 */
export function pastChangesOf(
  { id, root, tree }: KeyPlace,
  transaction: Transaction,
  within: string,
): readonly KeyChange[] | undefined {
  const { guard } = tree.stores;
  if (id || guard?.hasDeleted !== true) return keyChangesOf(root, transaction, within);
  const { changes, timeMs } = transaction;
  // The steps of the deletion have every last value, and their home's clock may be ahead.
  const isStep = changes.some(({ path }) => path.endsWith(`/${switchMark}`));
  const reached = changes.filter(({ path }) => isWithin(path, within));
  const found = keyChangesOf(root, transaction, within);
  // A recursive deletion may take the accounts first. Later changes still have the earlier values.
  let sinceMs = isStep ? 0 : timeMs;
  for (const { before } of found ?? [])
    sinceMs = Math.min(sinceMs, before?.stat.mtimeMs ?? sinceMs);
  // A login at this door counts for the present accounts, and not for deleted ones.
  return guard.hidesPast([noRole], reached, sinceMs) ? undefined : found;
}

/**
 * Whether a change is a write, as opposed to an ACL change or a recopy from the znode's home
 * cluster.
 */
export function isWrite({ before, after }: KeyChange): boolean {
  if (before === undefined || after === undefined) return true;
  if (before.stat.mzxid !== after.stat.mzxid || before.stat.czxid !== after.stat.czxid) return true;
  return (
    before.stat.version !== after.stat.version || Buffer.compare(before.data, after.data) !== 0
  );
}
