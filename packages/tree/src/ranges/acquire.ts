import {
  isRuledAlike,
  isUncovered,
  mayHold,
  numbersOf,
  type Ownership,
  type Placement,
  planChange,
  regionTemplate,
  rootNumbers,
  type Zone,
  type ZoneTable,
} from "@meridian/zones";
import type { Change, Position } from "../change.ts";
import { Holding } from "../groups/holding.ts";
import type { Handovers } from "../history/handovers.ts";
import type { Draft } from "../nodes/draft.ts";
import { withSequence } from "../nodes/sequence-numbers.ts";
import { Znode } from "../nodes/znode.ts";
import type { ResidentState } from "../zones/eviction.ts";
import { type Gap, type Lack, type Lacks, newLack } from "./lacks.ts";
import { type RangedNodes, visitRange } from "./range-walk.ts";

/** A cluster whose zone table has just changed. */
export interface AcquiringState extends ResidentState {
  readonly cluster: string;
  readonly lacks: Lacks;
  readonly handovers: Pick<Handovers, "returnsUnwritten">;
  readonly stores: { readonly hasStates: boolean };
  readonly cursors: ReadonlyMap<string, Position>;
  readonly completeAfter: Map<string, number>;
  isGroup(cluster: string): boolean;
  isRemoved(cluster: string): boolean;
}

/**
 * Carries out a new table's handovers in one cluster, and records which ranges it lacks. A range
 * goes on without a copy only on evidence: it is as its former writers released it. `hasArrived`
 * gives that evidence for a zone that has moved with its data.
 */
export function acquireRanges(
  state: AcquiringState,
  before: ZoneTable,
  draft: Draft,
  hasArrived: (zone: Zone) => boolean,
): void {
  const { zones, lacks, holding } = state;
  const held = new Holding(before, holding);
  const skipped = skippedRanges(before, zones);
  const changed = planChange(before, zones, state.regions).map(({ path }) => path);
  const prefixes = new Set([...changed, ...skipped, ...lacks.all.map(({ prefix }) => prefix)]);
  const next = [...prefixes].flatMap((prefix): readonly Lack[] => {
    if (!stores(holding, prefix)) return [];
    const old = before.ownership(prefix);
    const now = zones.ownership(prefix);
    const placement = emptiedSince(state, before, prefix);
    const wasStored = stores(held, prefix);
    const isFollowed = wasStored || isUnusedTemplate(held, placement);
    const isReleased = placement
      ? empty(state, before, draft, placement, wasStored) && hasAllSince(state, now, placement)
      : isRuledAlike(old, now) || hasTakenEarly(state, before, prefix) || hasArrived(now.zone);
    const formers = writersOf(state, old);
    // What has come from a former writer may be of its next stay, and is now replaced.
    for (const former of isReleased || old.cluster === now.cluster ? [] : formers) {
      const cursor = state.cursors.get(former);
      if (cursor !== undefined) state.completeAfter.set(former, cursor.index);
    }
    const open = lacks.all.filter((lack) => before.isInRange(lack.prefix, prefix));
    const isInStep = isReleased && isFollowed && !skipped.has(prefix);
    const isEventual = old.cluster === undefined && now.cluster === undefined;
    return writersOf(state, now).flatMap((origin) => {
      if (isInStep && open.length === 0) return [];
      const own = open.filter((lack) => lack.origin === origin);
      const isFirst = wasStored ? own.some((lack) => lack.isFirst) : formers.includes(origin);
      const fresh = newLack(prefix, origin, isEventual && isFirst);
      if (!isInStep || old.cluster !== now.cluster) return fresh;
      return own.length === 0 ? [] : (own.find((lack) => lack.prefix === prefix) ?? fresh);
    });
  });
  lacks.set(next);
}

/**
 * Whether a residency alone kept a template's other names away, which have changed hands unused.
 * Their copy would bring nothing, and hold up the ranges of the regions in that template.
 */
function isUnusedTemplate(held: Holding, placement: Placement | undefined): boolean {
  const { prefix = "", roots } = placement ?? {};
  return prefix.includes(regionTemplate) && roots?.length === 0 && held.has(prefix);
}

/** Whether the tree has kept all changes that a range's returning writers have made since. */
function hasAllSince(state: AcquiringState, now: Ownership, { released = [] }: Placement): boolean {
  const writers = writersOf(state, now);
  return released.every(({ cluster, index }) => {
    return !writers.includes(cluster) || (state.completeAfter.get(cluster) ?? 0) <= index;
  });
}

/**
 * Whether a range has never had a zone, so that its changes were taken at once. Under an earlier
 * zone, a mirror that lags has ignored them. See `mayBeLostHome`, also for the format.
 */
function hasTakenEarly(state: AcquiringState, before: ZoneTable, prefix: string): boolean {
  if (!isUncovered(before.ownership(prefix))) return false;
  const hadZone = (before.placementAt(prefix) ?? before.placementsIn(prefix)[0]) !== undefined;
  return !hadZone || !state.stores.hasStates;
}

/** Whether a cluster keeps the data at a path. */
export function stores(holding: Holding, path: string): boolean {
  const { zones, isGroup, cluster } = holding;
  return holding.has(path) && (isGroup || mayHold(zones.ownership(path), cluster));
}

/**
 * Returns what separates a tree's copy of an empty range from the state in which it was released,
 * in tree order. `state` has the table that hands it over. `cversion` counts every child that came
 * or went, so a copy without differences has missed no change.
 */
export function differencesFromRelease(
  state: RangedNodes,
  placement: Placement,
  isImplied: (path: string) => boolean,
): readonly (readonly [Znode, Change])[] {
  const differences: (readonly [Znode, Change])[] = [];
  visitRange(state, placement.prefix, "", (node) => {
    const { path, acl, numChildren } = node;
    if (state.zones.placementAt(path) !== placement) return true;
    const root = placement.roots?.find((it) => it.path === path);
    if (root === undefined && !isImplied(path))
      return differences.push([node, node.deletion(0)]) > 0;
    const blank = Znode.blank(path).change("changed");
    const numbers = numbersOf(root);
    const isPlain = node.dataLength === 0 && node.stamp === undefined;
    if (isPlain && rootNumbers.every((key) => node[key] === numbers[key])) return true;
    const { nextSequence, ...stat } = numbers;
    const change = {
      ...blank,
      stat: { ...blank.stat, ...stat, numChildren },
      ...(acl && root && { acl }),
    };
    return differences.push([node, withSequence(change, nextSequence)]) > 0;
  });
  return differences;
}

/** Gives an empty range the state in which it was released. Returns whether it had it already. */
function empty(
  state: AcquiringState,
  before: ZoneTable,
  draft: Draft,
  placement: Placement,
  wasStored: boolean,
): boolean {
  const { prefix, released = [], roots = [] } = placement;
  const earlier = new Set(before.roots(state.regions));
  const isImplied = (path: string): boolean => state.fixed.has(path) || earlier.has(path);
  const differences = differencesFromRelease(state, placement, isImplied);
  // In an eventual zone, each region counts children on its own.
  const wasEventual = before.ownership(prefix).cluster === undefined;
  const missed = differences.filter(([node, { kind }]) => {
    return !wasEventual || kind === "deleted" || node.dataLength > 0;
  });
  for (const [node, change] of differences.toReversed()) {
    if (change.kind !== "deleted") draft.take(node, change);
    else if (node.numChildren === 0) draft.takeOut(node, change);
  }
  state.eventual.evict((path) => state.zones.placementAt(path) === placement);
  if (missed.length === 0) return true;
  if (wasStored) draft.flagSkips(new Set(missed.map(([{ path }]) => path)));
  else if (state.handovers.returnsUnwritten(prefix, before)) return false;
  for (const at of released) {
    if ((before.ownership(prefix).cluster ?? at.cluster) !== at.cluster) continue;
    state.lacks.noteGap({
      prefix,
      ...lastWrite(before.ownership(prefix), roots, at),
      index: wasStored ? state.appliedIndex : 0,
      timeMs: draft.timeMs,
    });
  }
  return false;
}

/** A position by which a former writer had made its last change to an empty range. */
function lastWrite(
  { cluster, zone }: Ownership,
  roots: NonNullable<Placement["roots"]>,
  release: Position,
): Pick<Gap, "until" | "unless"> {
  // Each region of an eventual zone has a last write of its own.
  if (cluster === undefined) return { until: release };
  const upTo = (index: number): Position => ({ ...release, index: Math.min(release.index, index) });
  const numbers = roots.flatMap((it) => [it.mzxid, it.pzxid]);
  const { moved } = zone;
  if (moved === undefined || moved.isLost === true) return { until: upTo(Math.max(0, ...numbers)) };
  // A number outside this writer's stay is from the log of an earlier home.
  const own = numbers.filter((index) => index > moved.since && index <= release.index);
  if (own.length > 0) return { until: upTo(Math.max(...own)) };
  if (numbers.every((index) => index === 0)) return { until: upTo(0) };
  const unless = { cluster: moved.from, incarnation: moved.incarnation, index: moved.index };
  return { until: upTo(moved.since + 1), unless };
}

/** The placement at a prefix, if it has changed hands empty since an earlier table. */
function emptiedSince(
  state: AcquiringState,
  before: ZoneTable,
  prefix: string,
): Placement | undefined {
  const { zones, cluster } = state;
  // An owner that never closed the range has had its tables out of order, after restores.
  const owns = (table: ZoneTable): boolean => table.ownership(prefix).cluster === cluster;
  if (owns(before) && owns(zones) && !before.isClosed(prefix)) return undefined;
  const placement = zones.placementAt(prefix);
  if (placement?.prefix !== prefix || placement.roots === undefined) return undefined;
  return (placement.acquired ?? 0) > before.placements.epoch ? placement : undefined;
}

/** The ranges that were placed anew by tables that a copy of the present one has skipped. */
function skippedRanges(before: ZoneTable, now: ZoneTable): ReadonlySet<string> {
  if (now.placements.epoch === before.placements.epoch + 1) return new Set();
  const all = [...now.placements.ranges, ...before.placements.ranges].map(({ prefix }) => prefix);
  const epochAt = (table: ZoneTable, prefix: string) => table.placementAt(prefix)?.placed;
  return new Set(all.filter((prefix) => epochAt(before, prefix) !== epochAt(now, prefix)));
}

/** The other clusters that write a range. */
function writersOf(state: AcquiringState, ownership: Ownership): readonly string[] {
  const { regions } = state;
  const { cluster } = ownership;
  if (isUncovered(ownership)) return [];
  const all = cluster === undefined ? regions.filter((it) => mayHold(ownership, it)) : [cluster];
  return all.filter((it) => {
    return (
      it !== state.cluster && !state.isRemoved(it) && (regions.includes(it) || state.isGroup(it))
    );
  });
}
