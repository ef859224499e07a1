import type { Position, Tree, Zone } from "@meridian/tree";
import { overlap } from "@meridian/zones";
import { positionOf, type ServingNode } from "../serving-node.ts";
import { isAtOrPast } from "./early-watches.ts";
import type { WatchSubject } from "./watch-events.ts";
import { WatchReport } from "./watch-report.ts";
import { isHeldBack, isLacking, spansZones } from "./watch-span.ts";
import { wideStarts } from "./wide-starts.ts";

/** The clusters from which a watch can receive events. */
export interface Origins {
  readonly includes: (cluster: string) => boolean;
  /** The watcher's positions. A cluster that got the path later starts where the path arrived. */
  readonly starts: ReadonlyMap<string, Position>;
  /** Whether the watcher has seen more of an earlier owner than this node took from it. */
  readonly isAhead?: boolean;
}

/**
 * Returns the origins of a watch that resumes from `seen`: the owner of its path, and every earlier
 * owner since the last handover that the watcher has seen.
 */
export function originsOf(
  subject: WatchSubject,
  seen: ReadonlyMap<string, Position>,
  tree: Tree,
): Origins {
  if (spansZones(subject, tree))
    return { includes: () => true, starts: wideStarts(subject.path, seen, tree) };
  const { cluster: owner, zone } = tree.ownership(subject.path);
  if (owner === undefined) return writersOf(subject, seen, tree);
  const origins = new Set([owner]);
  let starts = seen;
  let isAhead = false;
  for (const { from, at, followed, isMove = false } of tree.handovers.of(subject.path)) {
    if (isAtOrPast(seen.get(at.cluster), at)) break;
    if (from === undefined) return { includes: () => true, starts: seen };
    const earlier = new Map(starts).set(at.cluster, startAt(at, isMove, tree));
    const known = seen.get(from);
    if (known === undefined) earlier.delete(from);
    else earlier.set(from, known);
    starts = earlier;
    isAhead ||= (known?.index ?? 0) > followed;
    origins.add(from);
  }
  if (zone.moved !== undefined && isBefore(zone.moved, seen)) origins.add(zone.moved.from);
  return { includes: (cluster) => origins.has(cluster), starts, isAhead };
}

/**
 * The position after which a new owner's history concerns a path. A mirror of an owner that has
 * been idle may have no history before the handover, and needs none for a path that came empty.
 */
function startAt(at: Position, isMove: boolean, tree: Tree): Position {
  const before = { ...at, index: at.index - 1 };
  if (isMove || at.cluster === tree.cluster || at.index === 0) return before;
  return tree.outcomeAt(new Map([[at.cluster, before]])) === "compacted" ? at : before;
}

/**
 * The origins in an eventual zone. A watcher that has followed its last owner knows no others, or
 * only from their earlier stays. It needs nothing of them from before the zone became eventual.
 */
function writersOf(
  { path }: WatchSubject,
  seen: ReadonlyMap<string, Position>,
  tree: Tree,
): Origins {
  const sharing = tree.handovers.sharingOf(path);
  if (!sharing || !seen.has(sharing.from))
    return { includes: (it) => !tree.isGroup(it), starts: seen };
  const { released } = tree.holding.zones.placementAt(path) ?? {};
  const starts = new Map(seen);
  for (const at of sharing.at) {
    const known = seen.get(at.cluster);
    const stay = released?.find(({ cluster }) => cluster === at.cluster);
    const isOver = released !== undefined && (stay === undefined || isAtOrPast(known, stay));
    if (!known || (isOver && at.cluster !== sharing.from && !isAtOrPast(known, at)))
      starts.set(at.cluster, at);
  }
  return { includes: (it) => it === sharing.from || !tree.isGroup(it), starts };
}

/**
 * Whether a watcher may lack the last writes of the old home. It may have the new home's position
 * from another zone, or from an earlier release.
 */
function isBefore(
  { from, index }: NonNullable<Zone["moved"]>,
  seen: ReadonlyMap<string, Position>,
): boolean {
  return (seen.get(from)?.index ?? index) < index;
}

/** Returns the progress notification for a watch, if one is due. */
export type Progress = (subject: WatchSubject) => WatchReport | undefined;

/**
 * The progress that is due after a new zone table, for the watches that may soon have to resume.
 *
 * - If a watch's range is about to change hands, the next holder's history may have only just
 *   begun. A cursor stays behind while its origin has no changes, so these positions are as far as
 *   the mirror reaches.
 * - A watch above a new zone may have had only one zone until now. It then needs the positions of
 *   clusters of which it has none, or only one from before a move.
 */
export function progressAtTable(
  member: ServingNode,
  before: readonly Zone[],
): Progress | undefined {
  const { tree } = member;
  const { zones, placements } = tree.holding.zones;
  const sealed = zones.filter((zone) => zone.moving ?? zone.nextResidency);
  const ranges = [...sealed, ...placements.closed];
  const known = new Set(before.map(({ prefix }) => prefix));
  const added = tree.zonesInForce.filter(({ prefix }) => !known.has(prefix));
  if (ranges.length + added.length === 0) return undefined;
  const reached = [...tree.cursors().values()].map((at) => ({
    ...at,
    index: at.index && member.reach(at),
  }));
  const ofSealed = progressOf(tree, positionOf(member), reached);
  const ofWide = progressOf(tree, positionOf(member));
  return (watch) => {
    const isMet = ({ prefix }: Pick<Zone, "prefix">): boolean => overlap(prefix, watch.path);
    if (ranges.some(isMet)) return ofSealed(watch);
    return added.some(isMet) && spansZones(watch, tree) ? ofWide(watch) : undefined;
  };
}

/**
 * Returns the progress of a tree that does not change meanwhile. Watches share the reports.
 *
 * A watch gets the positions of its origins alone. Suppose a zone has moved from A to B, and this
 * node lacks the new table. With B's position, the watcher would seem to have seen the handover.
 */
export function progressOf(
  tree: Tree,
  own: Position,
  others: Iterable<Position> = tree.cursors().values(),
): (subject: WatchSubject) => WatchReport {
  const all = [own, ...others];
  const reports = new Map<Zone["moved"] | string, WatchReport>();
  const awaitsCopy = all.some((at) => at !== own && tree.handovers.awaitsCopy(at));
  return (subject) => {
    if (isLacking(subject, tree)) return WatchReport.ofProgress([]);
    if (awaitsCopy && spansZones(subject, tree)) {
      return WatchReport.ofProgress(all.filter((at) => !isHeldBack(subject, at.cluster, tree)));
    }
    const { cluster, zone } = tree.ownership(subject.path);
    const owner = spansZones(subject, tree) ? undefined : cluster;
    const key = owner && (zone.moved ?? owner);
    const report =
      reports.get(key) ?? WatchReport.ofProgress(owner ? ofHome(all, owner, zone) : all);
    reports.set(key, report);
    return report;
  };
}

/** The position of a zone's owner and, once this node has the zone from it, the old home's last. */
function ofHome(all: readonly Position[], owner: string, { moved }: Zone): readonly Position[] {
  const home = all.filter(({ cluster }) => cluster === owner);
  // A watcher without any position would resume at the current state.
  if (home.length === 0) return all;
  if (moved === undefined || (home[0]?.index ?? 0) <= moved.since) return home;
  const old = all.find(({ cluster }) => cluster === moved.from);
  if (old?.incarnation !== moved.incarnation) return old === undefined ? home : [...home, old];
  return [...home, { ...old, index: Math.min(old.index, moved.index) }];
}
