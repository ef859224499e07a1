import type { Tree } from "@meridian/tree";
import type { ITransaction } from "@meridian/wire";

/**
 * Splits another cluster's transactions into runs that each write a key of etcd at most once.
 *
 * A key with another home has the revision of the entry in which it arrives. Suppose ann's put and
 * then bob's arrived in entry 9. Ann's compare with mod revision 9 would pass on bob's value.
 */
export function splitAtRewrites(
  tree: Tree,
  transactions: readonly ITransaction[],
): readonly (readonly ITransaction[])[] {
  if (transactions.length < 2 || !tree.values.hasRoots) return [transactions];
  const starts = [0];
  const written = new Set<string>();
  for (const [at, { changes }] of transactions.entries()) {
    if (changes.some(({ path }) => written.has(path) && isCountedHere(tree, path))) {
      starts.push(at);
      written.clear();
    }
    for (const { path } of changes) written.add(path);
  }
  return starts.map((start, at) => transactions.slice(start, starts[at + 1]));
}

/** Whether a door may show this cluster's indexes as the revisions of a path. */
function isCountedHere(tree: Tree, path: string): boolean {
  const { root, isKept = false } = tree.values.rootAt(path) ?? {};
  if (root === undefined) return false;
  const home = tree.holding.storeOf(root) ?? tree.cluster;
  if (home === tree.cluster) return true;
  if (tree.isGroup(home) || tree.stores.at(root) !== undefined) return false;
  // A region's door stays when its root moves to another region.
  return isKept || tree.holding.zones.hasMovedAt(root);
}
