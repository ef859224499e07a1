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
  const isMerging = (region: string) => !without.includes(region) && pullers.get(region)?.isMerging;
  if (tree.ranges.isMerging() || regions.some(isMerging)) return undefined;
  const seen: Position[] = [];
  for (const cluster of regions) {
    const others = regions
      .filter((by) => by !== cluster && by !== own && !without.includes(by))
      .map((by) => pullers.get(by)?.seenOf(cluster));
    if (others.includes(undefined)) return undefined;
    // This region always counts, even while it is listed as away.
    const here = cluster === own ? tree.appliedIndex : (tree.cursors().get(cluster)?.index ?? 0);
    const index = Math.min(here, ...(others as readonly number[]));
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
