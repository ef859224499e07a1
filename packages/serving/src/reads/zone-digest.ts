import { Consistency, type Encodable, type IPosition, type IResponse } from "@meridian/wire";
import { type Clock, inTurn } from "../clock.ts";
import type { Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";

/** Nodes that are counted in one turn of the event loop, which takes a few milliseconds. */
const countedPerStep = 2_000;

/** Counts a large zone in steps, until `readZoneDigest` is quick or the caller has given up. */
export function whenCounted(
  member: Pick<ServingNode, "tree">,
  clock: Clock,
  read: { readonly path: string; readonly deadlineAtMs: number },
  done: (late?: Refusal) => void,
): void {
  if (!member.tree.ranges.prepareDigest(read.path, countedPerStep)) done();
  else if (clock.nowMs() < read.deadlineAtMs)
    inTurn(clock, () => whenCounted(member, clock, read, done));
  else done({ code: "STALE", message: `the zone of ${read.path} is being counted: try again` });
}

/**
 * Summarizes a node's copy of the zone that contains a path: its digest, its position in each
 * cluster, and the age of the data.
 */
export function readZoneDigest(
  member: Pick<ServingNode, "tree" | "place" | "ageMs" | "backendsIn">,
  path: string,
): Encodable<IResponse> {
  const { tree, place } = member;
  const { cluster: owner = place.cluster } = tree.ownership(path);
  const ageMs = owner === place.cluster ? 0 : Math.ceil(member.ageMs(owner));
  const { zones } = tree.holding;
  const { lacks } = tree.ranges;
  const lack =
    lacks.at(path, false) ??
    lacks.all.find((it) => it.origin === owner && zones.isInRange(path, it.prefix));
  return {
    index: tree.appliedIndex,
    // A cursor says nothing about a range that is lacking.
    positions: [...tree.cursors().values()].map((at) =>
      at.cluster === lack?.origin ? { ...at, index: 0 } : at,
    ),
    consistency: Consistency.REGIONAL,
    stalenessMs: Math.min(ageMs, 2 ** 32 - 1),
    zoneDigest: {
      ...tree.zoneDigest(path),
      ...tree.usersOf(path),
      ...tree.stores.digestOf(path),
      sessions: tree.sessionCount,
      arrivingNodes: tree.copies.all.get(owner)?.nodes ?? lack?.nodes,
      zonesVersion: tree.zones().version,
      backend: member.backendsIn?.(path).find((it) => it.isPrimary)?.name,
      isTorn: (lack ?? tree.copies.tornAt(path, false)) !== undefined,
      tornBy: tornBy(tree),
      hasClosedRoot: (tree.stores.guard?.closedRoots.length ?? 0) > 0,
    },
  };
}

/** The regions of whose eventual data a tree has applied only a part of a copy. */
function tornBy({ copies, ranges: { lacks } }: ServingNode["tree"]): readonly string[] {
  const whole = [...copies.all].filter(([, { torn }]) => torn.includes("merged"));
  const ranges = lacks.all.filter((lack) => lack.nodes > 0 && lacks.isMerged(lack));
  return [...new Set([...whole.map(([origin]) => origin), ...ranges.map(({ origin }) => origin)])];
}

/**
 * Refuses to confirm positions of regions whose eventual data this cluster has yet to copy. The
 * first position is that of the zone table.
 */
export function refuseUnmerged(
  { tree, place }: Pick<ServingNode, "tree" | "place">,
  [, ...after]: readonly IPosition[],
): Refusal | undefined {
  const { lacks } = tree.ranges;
  const lack = lacks.all.find(
    (it) => lacks.isMerged(it) && after.some((at) => at.cluster === it.origin),
  );
  return (
    lack && {
      code: "STALE",
      message: `${place.cluster} is copying ${lack.prefix} from ${lack.origin}`,
    }
  );
}
