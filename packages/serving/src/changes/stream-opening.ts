import { Consistency, type IOpenChanges, type IPartReads, MeridianError } from "@meridian/wire";
import { type Gap, isInGap, isInGroup, type Position } from "@meridian/tree";
import { planRead } from "../reads/read-plan.ts";
import { positionOf, type ServingNode } from "../serving-node.ts";
import { edgeOf } from "./edge-filter.ts";
import type { Popularity } from "./popularity.ts";
import type { Refusal } from "../refusal.ts";
import { isAtOrPast } from "../watches/early-watches.ts";
import { gapsBelow } from "../watches/unheard-watch.ts";

/** Number of popular subtrees reported to an edge when it starts. */
const popularMax = 1_000;

/** The refusal sent by a member that has not been admitted to its cluster yet. */
export function outside({ node, cluster }: ServingNode["place"]): MeridianError {
  const message = `${node} has not joined cluster ${cluster} yet: try another member`;
  return new MeridianError("NOT_LEADER", message);
}

/**
 * The cluster to redirect to, or "" for any region; undefined if this node can serve the request.
 */
export function whereElse(
  member: ServingNode,
  { from, prefixes }: IOpenChanges,
): string | undefined {
  const { place, tree } = member;
  const isPart = (prefixes.length === 0 ? ["/"] : prefixes).some((path) => {
    return member.reads?.(path) === false;
  });
  if (isPart) return place.cluster;
  // An index is meaningful only in the history of its own cluster.
  const wanted = from?.cluster ?? "";
  if (wanted !== "" && wanted !== place.cluster) return wanted;
  for (const prefix of prefixes) {
    const ownership = tree.ownership(prefix);
    if (ownership.zone.copiedBy?.includes(place.cluster) === true) continue;
    const plan = planRead(place, ownership, Consistency.EVENTUAL);
    if (plan.kind === "refuse") return plan.refusal.hint ?? "";
  }
  return undefined;
}

/** Refuses a reader's prefix above a group's zone whose changes never reach this cluster. */
export function refuseGaps({ tree, place }: ServingNode, open: IOpenChanges): Refusal | undefined {
  const [gap] = readPrefixes(open).flatMap((prefix) =>
    gapsBelow(tree.holding, prefix).filter(isInGroup),
  );
  if (gap === undefined) return undefined;
  const remedy = "follow that zone separately, or mirror it with `replicate`";
  return {
    code: "UNSUPPORTED",
    message: `${place.cluster} does not store ${gap.prefix}: ${remedy}`,
  };
}

/** A position that the consumer has seen, and that a snapshot would not reflect yet. */
export function unreached(member: ServingNode, { after }: IOpenChanges): Position | undefined {
  const { tree, place } = member;
  return after.find((seen) => {
    if (seen.cluster === place.cluster) return !isAtOrPast(positionOf(member), seen);
    if (tree.isRemoved(seen.cluster) || !tree.holding.follows(seen.cluster)) return false;
    const cursor = tree.cursors().get(seen.cluster);
    return cursor === undefined || !isAtOrPast({ ...cursor, index: member.reach(cursor) }, seen);
  });
}

/** The prefixes of an application's stream. Clusters, edges and backups follow the zone table. */
export function readPrefixes(open: IOpenChanges): readonly string[] {
  return open.unpacks || open.ownOnly || open.takesInventory ? [] : open.prefixes;
}

/**
 * The last index at which a consumer's abandoned history is still valid, so that it can resume from
 * there; 0 if unknown.
 */
export function sharedIndex({ forkPoint }: ServingNode, { from }: IOpenChanges): number {
  const { incarnation = 0, index = 0 } = from ?? {};
  return forkPoint?.incarnation === incarnation ? Math.min(index, forkPoint.index) : 0;
}

/** Whether a consumer that has followed up to an index needs a new snapshot. */
export function lacks({ tree }: ServingNode, open: IOpenChanges, index: number): boolean {
  // A cluster asks for the ranges that it gains, and a backup learns of them from its inventory.
  const fetches = isCluster(open) || open.takesInventory;
  if (tree.lacks(open.region, index, fetches)) return true;
  if (isCluster(open) && tree.withholdsEarly(open.region, index)) return true;
  // Other consumers drop evicted data only with a snapshot.
  if (!fetches && tree.evictedIndex > index) return true;
  // Bookmarks tell clusters and edges of the gaps in a backend's writes.
  if (!fetches && !open.unpacks && passesGap(tree, open, index)) return true;
  const { copies } = tree;
  if (copies.hasTorn && wholeRoots(open).some((at) => copies[tearsFor(open)](at, true, index)))
    return true;
  return edgeOf(open) !== undefined && tree.lacksAtEdge(index, open.edge !== undefined);
}

function passesGap(tree: ServingNode["tree"], open: IOpenChanges, index: number): boolean {
  return tree.authorities.gaps.some((gap) => {
    return index <= gap.index && gap.index < tree.appliedIndex && follows(open, gap);
  });
}

/** Whether a consumer gets changes of a backend's subtree. */
export function follows(
  { prefixes, ownOnly }: Pick<IOpenChanges, "prefixes" | "ownOnly">,
  subtree: Pick<Gap, "path" | "origin">,
): boolean {
  if (ownOnly && subtree.origin) return false;
  return prefixes.length === 0 || prefixes.some((prefix) => isInGap(subtree, prefix, true));
}

/**
 * The paths that a consumer must never see torn. A region takes only this cluster's own writes, and
 * a backup learns of torn zones from its inventory.
 */
export function wholeRoots({ ownOnly, takesInventory, prefixes }: IOpenChanges): readonly string[] {
  if (ownOnly || takesInventory) return [];
  return prefixes.length === 0 ? ["/"] : prefixes;
}

/** The most frequently read paths. They are sent only to the platform's own nodes. */
export function popularFor(
  { tree }: ServingNode,
  popularity: Popularity,
  { chooses, unpacks }: IOpenChanges,
): IPartReads[] {
  if (!chooses || !unpacks) return [];
  const popular = popularity
    .top(popularMax)
    .filter(({ path }) => tree.ownership(path).zone.edge !== "none");
  return popular.map(({ path, reads }) => ({ path, reads: Math.ceil(reads) }));
}

/** Whether a consumer is another cluster of the platform. */
export function isCluster({ ownOnly, unpacks }: IOpenChanges): boolean {
  return ownOnly && unpacks;
}

/** What tears a consumer's paths. Bookmarks tell an edge which ranges are lacking. */
export function tearsFor({ unpacks }: IOpenChanges): "tornAt" | "mixedAt" {
  return unpacks ? "mixedAt" : "tornAt";
}
