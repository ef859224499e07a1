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
 * The progress for the watches of ranges that are about to change hands, if there are such ranges.
 * The next holder's history may have only just begun, so they need late positions to resume there.
 * A cursor stays behind while its origin has no changes, so these are as far as the mirror reaches.
 */
export function progressAtHandovers(member: ServingNode): Progress | undefined {
  const { tree } = member;
  const { zones, placements } = tree.holding.zones;
  const sealed = zones.filter((zone) => zone.moving ?? zone.nextResidency);
  const ranges = [...sealed, ...placements.closed];
  if (ranges.length === 0) return undefined;
  const reached = [...tree.cursors().values()].map((at) => ({
    ...at,
    index: at.index && member.reach(at),
  }));
  const progress = progressOf(tree, positionOf(member), reached);
  return (it) => (ranges.some(({ prefix }) => overlap(prefix, it.path)) ? progress(it) : undefined);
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
