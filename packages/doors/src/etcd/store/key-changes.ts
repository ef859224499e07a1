import {
  type Key,
  keyAt,
  type Transaction,
  type ValueChange,
  valueChangesOf,
} from "@meridian/tree";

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
