import { isInGroup, isWithin, type Tree } from "@meridian/tree";
import type { Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";

/**
 * Whether a mirror may be awaiting its first copy of a path. Only zones that are or were in a group
 * come and go. Any other zone stays readable while it is copied anew.
 */
export function awaitsFirstCopy(tree: Tree, path: string): boolean {
  const { cluster = tree.cluster, zone } = tree.ownership(path);
  if (cluster === tree.cluster) return false;
  const cursor = tree.cursors().get(cluster);
  if (cursor !== undefined && !tree.handovers.awaitsCopy(cursor)) return false;
  return isInGroup(zone) || tree.isGroup(zone.moved?.from ?? "");
}

/**
 * Refuses to open a watch or a change stream at a mirror that awaits a zone. The copy would report
 * old nodes as new, and omit the deletions since the caller's position.
 */
export function refuseUncopied(
  { place, tree }: Pick<ServingNode, "place" | "tree">,
  paths: readonly string[],
  isRecursive: boolean,
): Refusal | undefined {
  const lacking = paths.find((path) => tree.ranges.lacks.at(path, isRecursive));
  const awaited = lacking ?? awaitedWhole(tree, paths, isRecursive);
  if (awaited === undefined) return undefined;
  return { code: "STALE", message: `${place.node} does not have the data of ${awaited} yet` };
}

function awaitedWhole(
  tree: Tree,
  paths: readonly string[],
  isRecursive: boolean,
): string | undefined {
  if (!tree.holding.isSelective) return undefined;
  const zones = isRecursive ? tree.zonesInForce.map(({ prefix }) => prefix) : [];
  const below = zones.filter((prefix) => paths.some((path) => isWithin(prefix, path)));
  return [...paths, ...below].find((it) => tree.holding.has(it) && awaitsFirstCopy(tree, it));
}
