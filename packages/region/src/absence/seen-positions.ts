import type { Position, Tree } from "@meridian/tree";
import type { Puller } from "@meridian/replica";

/**
 * Returns, for each region, the position up to which all other regions have replicated it;
 * undefined until all regions have reported. `without` lists the regions to ignore, because they
 * resync when they return.
 */
export function seenByAll(
  tree: Tree,
  pullers: ReadonlyMap<string, Puller>,
  without: readonly string[],
): readonly Position[] | undefined {
  const { regions, cluster: own } = tree;
  const seen: Position[] = [];
  for (const cluster of regions) {
    const indexes = regions
      .filter((by) => by !== cluster && !without.includes(by))
      .map((by) => {
        return by === own
          ? (tree.cursors().get(cluster)?.index ?? 0)
          : pullers.get(by)?.seenOf(cluster);
      });
    if (indexes.includes(undefined)) return undefined;
    // In a single-region platform, no other region needs to see the writes.
    const most = cluster === own ? tree.appliedIndex : Infinity;
    const index = Math.min(most, ...(indexes as readonly number[]));
    const { incarnation } = tree.cursors().get(cluster) ?? tree;
    seen.push({ cluster, incarnation, index });
  }
  return seen;
}

/**
 * Returns positions that mark all writes from removed regions as seen. A lost region is included
 * only if it was removed before `beforeMs`, which gives the other regions time to exchange its
 * writes.
 */
export function seenOfRemoved({ regionList }: Tree, beforeMs: number): readonly Position[] {
  return regionList
    .filter(({ state, isLost, sinceMs }) => state === "removed" && (!isLost || sinceMs < beforeMs))
    .map(({ region }) => ({ cluster: region, incarnation: 1, index: Number.MAX_SAFE_INTEGER }));
}
