import { fenceOf, tokenAt } from "../home-move.ts";
import { covers, overlap } from "../matcher.ts";
import type { ChangedRange } from "../planner.ts";
import { mayHold } from "../residency.ts";
import { isRuledAlike, ZoneTable } from "../zone-table.ts";
import type { Zone } from "../zone.ts";
import type { Closure, LogPosition, Placement, Placements, RootState } from "./placement.ts";

/** What the writers of a closed and empty range have reported. */
export interface Release {
  /** Where each writer stopped. */
  readonly positions: readonly LogPosition[];
  readonly roots: readonly RootState[];
  /** No node of the range was created at a later index, unless it has had another home. */
  readonly usedIndex: number;
  /** A position that the next owner has reached, if it was asked and has responded. */
  readonly heir: LogPosition | undefined;
}

/** Maximum number of placements of removed zones. Older ones merge with those above them. */
const unlistedMax = 1_000;

/** Returns the placements after a step. `releases` has the ranges that change hands empty. */
export function nextPlacements(
  [old, now]: readonly [ZoneTable, ZoneTable],
  ranges: readonly ChangedRange[],
  releases: ReadonlyMap<string, Release>,
): Placements {
  const epoch = old.placements.epoch + 1;
  const records = new Map(old.placements.ranges.map((it) => [it.prefix, it]));
  const paths = new Set(ranges.map(({ path }) => path));
  const needed = { ...old.placements.returns };
  for (const range of ranges) {
    const { path, before, after } = range;
    const inner = old.placementsIn(path).filter(({ prefix }) => {
      return !paths.has(prefix) && now.isInRange(path, prefix);
    });
    const isPlaced = !isRuledAlike(before, after) || range.gaining.length > 0;
    const least = raisedFence(old, after.zone);
    const changed = (it: Placement): Placement => {
      const fence = Math.max(it.fence ?? 0, least) || undefined;
      return { ...it, epoch, fence, placed: isPlaced ? epoch : it.placed };
    };
    const own = { ...inherited(old, path), epoch };
    if (before.cluster === after.cluster) {
      for (const it of [own, ...inner]) records.set(it.prefix, changed(it));
      for (const writer of withholders(range)) needed[writer] = epoch;
      continue;
    }
    for (const { prefix } of inner) records.delete(prefix);
    const past = inner.reduce(merged, own);
    records.set(path, changed(acquired(past, range, releases.get(path))));
    const formers = [before.zone.moved?.from, ...(past.released ?? []).map((it) => it.cluster)];
    if (after.cluster !== undefined && formers.includes(after.cluster))
      needed[after.cluster] = Math.max(needed[after.cluster] ?? 0, epoch - 1);
  }
  const closed = old.placements.closed.filter((it) => !isConcerned(old, it, ranges));
  const returns = Object.keys(needed).length > 0 ? needed : undefined;
  return bounded(now, { epoch, ranges: [...records.values()], closed, returns });
}

/**
 * The writers that begin to withhold a range from a region. Under the old table, that region would
 * pass their positions, and so take its copy for current. Likewise, a mirror that does not know of
 * local strict reads would reveal unsettled writes.
 */
function withholders({ writers, losing, before, after }: ChangedRange): readonly string[] {
  if (after.zone.strictReads && !before.zone.strictReads) return writers;
  return losing.some((region) => !mayHold(after, region)) ? writers : [];
}

/** The offset that an entry newly asks for, as a restore's does; 0 if it asks for none. */
function raisedFence(old: ZoneTable, zone: Zone): number {
  return fenceOf(zone) > fenceOf(old.ownership(zone.prefix).zone) ? fenceOf(zone) : 0;
}

/**
 * Adds the placements that a region brings with its table to a new global tier. Their handovers are
 * over, so no cluster may carry them out again.
 */
export function adopting(own: Placements, brought: Placements): Placements {
  const settled = brought.ranges.map((it) => ({
    ...it,
    roots: undefined,
    released: it.released && [],
  }));
  const ranges = new Map([...own.ranges, ...settled].map((it) => [it.prefix, it]));
  return { ...own, epoch: Math.max(own.epoch, brought.epoch + 1), ranges: [...ranges.values()] };
}

/** Returns the placements that close some ranges, in place of any change that has closed them. */
export function closing(table: ZoneTable, ranges: readonly ChangedRange[]): Placements {
  const { placements } = table;
  const epoch = placements.epoch + 1;
  const others = placements.closed.filter((it) => !isConcerned(table, it, ranges));
  const own = ranges.map(({ path: prefix }) => ({ prefix, epoch }));
  return { ...placements, epoch, closed: [...others, ...own] };
}

/** Whether a step changes any of the paths that another one has closed, or adds to them. */
export function isConcerned(
  table: ZoneTable,
  { prefix }: Closure,
  ranges: readonly ChangedRange[],
): boolean {
  const { zone } = table.ownership(prefix);
  return ranges.some(
    ({ path, before, after }) =>
      [before.zone.prefix, after.zone.prefix].includes(zone.prefix) && overlap(path, prefix),
  );
}

/** The placement that a path has under a table, as a record of its own. */
function inherited(table: ZoneTable, prefix: string): Placement {
  const known = table.placementAt(prefix);
  return {
    epoch: 0,
    ...known,
    prefix,
    fence: table.fenceAt(prefix) || undefined,
    roots: known?.roots?.filter(({ path }) => covers(prefix, path)),
    hasMoved: table.hasMovedAt(prefix) || undefined,
  };
}

function merged(outer: Placement, inner: Placement): Placement {
  return {
    ...outer,
    fence: Math.max(outer.fence ?? 0, inner.fence ?? 0) || undefined,
    released: latest(outer.released, inner.released),
    placed: Math.max(outer.placed ?? 0, inner.placed ?? 0) || undefined,
    hasMoved: outer.hasMoved ?? inner.hasMoved,
  };
}

/** The placement of a range that has a new owner. */
function acquired(old: Placement, range: ChangedRange, release: Release | undefined): Placement {
  const { before, after, isMove } = range;
  const { acks, acksShort } = before.zone;
  const dormant = acks === undefined ? old.dormant : { acks, ...(acksShort && { acksShort }) };
  const { prefix, epoch } = old;
  const next = { prefix, epoch, acquired: epoch };
  const moved = isMove ? after.zone.moved : undefined;
  if (moved !== undefined) {
    const { from: cluster, incarnation, index } = moved;
    return {
      ...next,
      fence: fenceOf(after.zone) || undefined,
      released: latest(old.released, [{ cluster, incarnation, index }]),
      hasMoved: true,
      dormant: after.zone.consistency === "strict" ? dormant : undefined,
    };
  }
  if (release === undefined) return { ...old, ...next, roots: undefined };
  const { positions, roots, heir } = release;
  const first = heir === undefined ? 0 : tokenAt(heir, 0);
  return {
    ...next,
    fence: Math.max(0, lastToken(old, range, release) - first) || undefined,
    // A home that was lost has written beyond its release.
    released: latest(old.released, old.released && heir && [heir], positions),
    roots,
  };
}

/** A fencing token that none of a range's tokens exceeds. */
function lastToken(
  { fence = 0, released, hasMoved }: Placement,
  { before }: ChangedRange,
  { positions: [last], usedIndex }: Release,
): number {
  if (last === undefined || before.cluster === undefined) return fence;
  const hasPast = fence > 0 || released !== undefined || hasMoved === true;
  return tokenAt({ ...last, index: hasPast ? last.index : Math.min(last.index, usedIndex) }, fence);
}

/** The latest of each cluster's positions. */
function latest(...lists: readonly Placement["released"][]): Placement["released"] {
  const all = lists.flatMap((list) => list ?? []);
  all.sort((a, b) => a.incarnation - b.incarnation || a.index - b.index);
  return all.length === 0 ? undefined : [...new Map(all.map((it) => [it.cluster, it])).values()];
}

/** Merges the oldest placements of removed zones into those above, if there are too many. */
function bounded(table: ZoneTable, placements: Placements): Placements {
  const depthOf = (path: string): number => (path === "/" ? 1 : path.split("/").length);
  const rootOf = (path: string): string =>
    path.split("/", depthOf(table.ownership(path).zone.prefix)).join("/") || "/";
  const unlisted = placements.ranges.filter(({ prefix }) => rootOf(prefix) !== prefix);
  if (unlisted.length <= unlistedMax) return placements;
  // A new offset costs the outer zone a copy, so many merge at once.
  const oldest = new Set(unlisted.sort((a, b) => b.epoch - a.epoch).slice(unlistedMax / 2));
  const ranges = placements.ranges.filter((it) => !oldest.has(it));
  const rest = new ZoneTable(table.zones, { ...placements, ranges });
  const records = new Map(ranges.map((it) => [it.prefix, it]));
  for (const inner of oldest) {
    const prefix = rest.placementAt(inner.prefix)?.prefix ?? rootOf(inner.prefix);
    const outer = records.get(prefix) ?? inherited(rest, prefix);
    // The owner's changes to the other paths must not count as those of an earlier stay.
    const released = outer.released ?? [];
    records.set(prefix, { ...merged(outer, inner), released, epoch: placements.epoch });
  }
  return { ...placements, ranges: [...records.values()] };
}
