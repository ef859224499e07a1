import type { Encodable, IOpenChanges, ISeedRemote } from "@meridian/wire";
import { hiddenBy } from "../access/visibility.ts";
import { encodeChange, encodeLocalChange } from "../codec/change-codec.ts";
import { refuseTorn } from "../reads/torn-paths.ts";
import type { Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";
import { edgeOf } from "./edge-filter.ts";
import type { StreamAccess } from "./stream-access.ts";

/**
 * Yields a snapshot for a consumer, in frames of about `bytesMax`. If the snapshot is aborted,
 * returns the refusal.
 */
export function* seedFrames(
  member: ServingNode,
  open: IOpenChanges,
  access: StreamAccess,
  bytesMax: number,
): Generator<Encodable<ISeedRemote>, Refusal | undefined> {
  const { tree, place, incarnation } = member;
  const { ownOnly, prefixes, region, selection } = open;
  // Even a cluster's own snapshot has the eventual zones. The region whose copy has torn them has
  // the rest itself.
  const isReader = !open.unpacks && !open.takesInventory;
  const isMixed = [...tree.copies.all].some(([origin, { torn }]) => {
    return torn.includes("merged") && (isReader || (open.needsWhole && origin !== region));
  });
  const torn = isMixed ? refuseTorn(member, access.roots, true) : undefined;
  if (torn !== undefined) return torn;
  const filter = { ownOnly, prefixes, region, selection, edge: edgeOf(open) };
  const index = tree.appliedIndex;
  const zonesSeen = 1 + tree.zones().version;
  const firsts = tree.ranges.lacks.all.filter(({ isFirst }) => isFirst && open.unpacks);
  const uncopied = [...new Set(firsts.map(({ prefix }) => prefix))];
  let bound = { actual: "", sent: "" };
  for (const range of tree.seed(filter, bytesMax)) {
    // The tree has already omitted znodes that residency excludes from the region.
    const nodes = access.seesAll(tree) ? range.nodes : access.select(tree, range.nodes);
    if ("code" in nodes) return nodes;
    // A range ends at the last path examined. If that path is hidden, the range ends earlier, and
    // the next range begins there.
    const afterPath = range.afterPath === bound.actual ? bound.sent : range.afterPath;
    const end = range.nodes.find(({ path }) => path === range.toPath) ?? { path: range.toPath };
    const isHidden = end.path.length > 1 && hiddenBy(tree, access, "changes", end) !== undefined;
    bound = { actual: end.path, sent: isHidden ? (nodes.at(-1)?.path ?? afterPath) : end.path };
    yield {
      origin: place.cluster,
      incarnation,
      index,
      afterPath,
      toPath: bound.sent,
      nodes: nodes.map(open.takesInventory ? encodeLocalChange : encodeChange),
      last: range.last,
      zonesSeen,
      uncopied,
    };
  }
  return undefined;
}
