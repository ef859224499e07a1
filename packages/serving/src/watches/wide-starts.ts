import { isWithin, type Position, type Tree, zonesPath } from "@meridian/tree";
import { expandPrefix, mayHold, type Ownership, type ZoneTable } from "@meridian/zones";
import { isAtOrPast } from "./early-watches.ts";

type Positions = ReadonlyMap<string, Position>;

/**
 * The positions from which a watch over several zones resumes. It passes over the time in which a
 * cluster wrote none of them: a watcher may have no position there, or one that is long compacted.
 */
export function wideStarts(path: string, seen: Positions, tree: Tree): Positions {
  const { cluster: keeper = "" } = tree.ownership(zonesPath);
  const own = { cluster: tree.cluster, incarnation: tree.incarnation, index: tree.appliedIndex };
  const here = [own, ...tree.cursors().values()];
  const periods = tree.handovers.periods(here).map(({ zones, ...span }) => {
    const covered = coveredBy(path, zones, tree.regions);
    return { ...span, writers: writersOf(covered, seen, tree), isSplit: covered.length > 1 };
  });
  const met = periods.findIndex(({ writers, since, isSplit }, place) => {
    const isIn = (cluster: string): boolean => {
      const first = place === periods.length - 1 ? since(cluster) : beside(since(cluster), 1);
      return isAtOrPast(seen.get(cluster), first);
    };
    return (!isSplit || seen.has(keeper)) && [...writers].every(isIn);
  });
  const starts = new Map(seen);
  for (const now of met === -1 ? [] : here) {
    const { cluster } = now;
    const known = seen.get(cluster);
    const isRooting = cluster === keeper || cluster === tree.cluster;
    if (isRooting && known !== undefined) continue;
    const first = periods.findLast(({ writers, until }, place) => {
      if (place > met) return writers.has(cluster) && known && !isAtOrPast(known, until(cluster));
      // The entry that brings a table also creates its roots.
      return writers.has(cluster) || (isRooting && place < met);
    });
    const start = first?.since(cluster) ?? now;
    if (mayPass(path, known, start, tree)) starts.set(cluster, start);
  }
  return starts;
}

/** Whether a cluster writes one of the zones at and below a path, or has just passed it on. */
export function writesWithin(path: string, at: Position, tree: Tree): boolean {
  const covered = coveredBy(path, tree.holding.zones, tree.regions);
  return writersOf(covered, new Map([[at.cluster, at]]), tree).has(at.cluster);
}

/** Whether a start is later than the watcher's position, with no copy of a range in between. */
function mayPass(path: string, known: Position | undefined, start: Position, tree: Tree): boolean {
  const from = known ?? beside(start, -1);
  if (from.incarnation !== start.incarnation || from.index >= start.index) return false;
  return !tree.ranges.lacks.hides(path, true, new Map([[from.cluster, from]]));
}

/** The writers of zones, and each former home whose last writes the watcher may lack. */
function writersOf(covered: readonly Ownership[], seen: Positions, tree: Tree): Set<string> {
  const writers = covered.flatMap((ownership) => {
    const { cluster, zone } = ownership;
    if (cluster === undefined) return tree.regions.filter((it) => mayHold(ownership, it));
    const { from = "", index = 0 } = zone.moved ?? {};
    return (seen.get(from)?.index ?? index) < index ? [cluster, from] : cluster;
  });
  return new Set(writers);
}

/** The ownership of a path, and of each zone that begins below it. */
function coveredBy(path: string, table: ZoneTable, regions: readonly string[]): Ownership[] {
  const roots = table.zones.flatMap(({ prefix }) => expandPrefix(prefix, regions));
  const below = roots.filter((root) => root !== path && isWithin(root, path));
  return [path, ...below].map((root) => table.ownership(root));
}

function beside(position: Position, distance: number): Position {
  return { ...position, index: position.index + distance };
}
