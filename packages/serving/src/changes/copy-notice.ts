import { isWithin, type Transaction, type Tree } from "@meridian/tree";
import type { IOpenChanges } from "@meridian/wire";

/**
 * Stands in for a new copy that has no difference within a reader's prefixes, but has one above.
 * A node at such a prefix may have come and gone, which only an ancestor's counters show.
 */
export function copyNotice(
  tree: Tree,
  transaction: Transaction,
  open: IOpenChanges | undefined,
): Transaction | undefined {
  const { index, origin, changes } = transaction;
  if (index !== 0 || open === undefined || open.unpacks || open.ownOnly) return undefined;
  const mayHideWrites = open.prefixes.some((prefix) => {
    if (tree.ownership(prefix).cluster !== origin) return false;
    return changes.some(({ path }) => isWithin(prefix, path));
  });
  return mayHideWrites ? { ...transaction, changes: [] } : undefined;
}
