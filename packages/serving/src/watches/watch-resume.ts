import { lastGap, type Position, type Tree } from "@meridian/tree";
import { isOpenToAll } from "../access/visibility.ts";
import type { Refusal } from "../refusal.ts";
import { isAtOrPast } from "./early-watches.ts";
import { newsOf, type RegisteredWatch } from "./registered-watch.ts";
import { ResumeFilter } from "./resume-filter.ts";
import { isOnce, isRecursive, positionOf, type WatchSubject } from "./watch-events.ts";
import { originsOf, progressOf } from "./watch-origins.ts";

/**
 * The result of one step: "more" to continue, "done" once the watch is live, or the refusal that
 * ended it.
 */
export type CaughtUp = "more" | "done" | Refusal;

/** Makes a watch live. `awaited` are the watcher's positions that a mirror has yet to reach. */
type Begin = (awaited: readonly Position[]) => void;

/**
 * Brings a watch up to date. It reads the missed events from the history in parts, as fast as the
 * client reads them, so a slow reader delays only itself.
 */
export class WatchResume {
  readonly watch: RegisteredWatch;
  readonly #begin: Begin;
  /** The positions that the watcher had seen when it resumed, by cluster. */
  readonly #seen: ReadonlyMap<string, Position>;
  /** The positions that the watcher has reached. Undefined if it starts at the current state. */
  #reached: Map<string, Position> | undefined;
  /** The point in the history at which to continue. */
  #next: number | undefined;
  #hasFired = false;

  /**
   * Resumes a watch from the positions that its watcher has seen, or from the current state if
   * there are none. `begin` runs once the watch is live. If the watch cannot resume, returns the
   * reason as a string.
   */
  static from(
    from: readonly Position[],
    watch: RegisteredWatch,
    tree: Tree,
    own: Position,
    begin: Begin,
  ): WatchResume | "compacted" | "forked" {
    if (from.length === 0) return new WatchResume(watch, none, undefined, begin);
    const seen = new Map(from.map((position) => [position.cluster, position]));
    const reached = resumePositions(watch, seen, none, tree, own);
    const outcome = tree.outcomeAt(reached);
    if (outcome !== "continue") return outcome;
    if (skipsAbsence(watch, tree, seen, reached)) return "compacted";
    if (isInLack(watch, tree, furthest(seen, reached))) return "compacted";
    const here = [own, ...tree.cursors().values()];
    watch.seen = new ResumeFilter(originsOf(watch, seen, tree).starts.values(), here, seen);
    comeBackTo(here, reached);
    return new WatchResume(watch, seen, reached, begin);
  }

  private constructor(
    watch: RegisteredWatch,
    seen: ReadonlyMap<string, Position>,
    reached: Map<string, Position> | undefined,
    begin: Begin,
  ) {
    this.watch = watch;
    this.#seen = seen;
    this.#reached = reached;
    this.#begin = begin;
  }

  /**
   * Reports about `roomBytes` of the missed events. After the last batch, the watch is live and
   * receives the node's positions.
   */
  run(tree: Tree, own: Position, roomBytes: number): CaughtUp {
    const { watch } = this;
    if (this.#reached !== undefined) {
      // Since the last step, zones may have changed and new clusters may have appeared.
      this.#reached = resumePositions(watch, this.#seen, this.#reached, tree, own);
      if (isInLack(watch, tree, furthest(this.#seen, this.#reached)))
        return lost(watch.path, "compacted");
      const outcome = this.#read(tree, this.#reached, roomBytes);
      if (outcome !== "done" || this.#hasFired) return outcome;
      watch.seen?.reach([own, ...tree.cursors().values()]);
      if (watch.seen?.isAhead !== true) watch.seen = undefined;
    }
    watch.sink.deliver(watch, progressOf(tree, own)(watch));
    this.#begin(this.#awaited(tree));
    return "done";
  }

  /** Leaves out a path in an eventual zone, where a copy is merged like any other write. */
  #awaited(tree: Tree): readonly Position[] {
    const { watch } = this;
    if (watch.seen === undefined || tree.ownership(watch.path).cluster === undefined) return [];
    const { includes, starts, isAhead = false } = originsOf(watch, this.#seen, tree);
    return [...starts.values()].filter((position) => {
      const { cluster } = position;
      if (cluster === tree.cluster || !includes(cluster)) return false;
      // The first copy of a new owner continues from this node's state, which the watcher gets too.
      if (!isAhead && position !== this.#seen.get(cluster)) return false;
      return !isAtOrPast(tree.cursors().get(cluster), position);
    });
  }

  #read(tree: Tree, reached: Map<string, Position>, roomBytes: number): CaughtUp {
    const { watch } = this;
    if (skipsGap(watch, tree, reached)) return lost(watch.path, "compacted");
    // While this node is behind the watcher, changes to all paths must be examined.
    const path = watch.seen?.isAhead === true ? undefined : watch.path;
    const missed = tree.changesAfter(reached, this.#next, path);
    if (missed.outcome !== "continue") return lost(watch.path, missed.outcome);
    for (const position of missed.passed) reached.set(position.cluster, position);
    let room = roomBytes;
    for (const { transaction } of missed.transactions) {
      if (room <= 0) return "more";
      const isOpen = isOpenToAll(tree, transaction.changes);
      const skips = !isOpen && watch.sink.access.screen(watch, transaction);
      if (typeof skips === "object") return skips;
      const report = newsOf(watch, transaction, tree, skips);
      if (transaction.index > 0) reached.set(transaction.origin, positionOf(transaction));
      if (report === undefined) continue;
      if (report.refusal !== undefined) return report.refusal;
      room -= report.bytes;
      watch.sink.deliver(watch, report);
      if (!isOnce(watch.kind)) continue;
      this.#hasFired = true;
      return "done";
    }
    this.#next = missed.next;
    return missed.next === undefined ? "done" : "more";
  }
}

const none: ReadonlyMap<string, Position> = new Map();

/** The refusal for a watch that cannot resume from its position. */
export function lost(path: string, outcome: "compacted" | "forked"): Refusal {
  return outcome === "compacted"
    ? {
        code: "COMPACTED",
        message:
          `the requested events of ${path} have been compacted: read the data again, ` +
          "then start a new watch",
      }
    : {
        code: "FORKED",
        message:
          `the position for ${path} belongs to a history that was abandoned: ` +
          "read the data again",
      };
}

/**
 * The positions to resume from, one for each cluster of the tree. A cluster that can produce events
 * for the watch, but that the watcher has not seen, resumes from its beginning; if that is
 * compacted, the watcher must be notified. All other clusters are skipped. `reached` is the result
 * of the previous step.
 */
function resumePositions(
  subject: WatchSubject,
  seen: ReadonlyMap<string, Position>,
  reached: ReadonlyMap<string, Position>,
  tree: Tree,
  own: Position,
): Map<string, Position> {
  const positions = new Map<string, Position>();
  const { includes, starts } = originsOf(subject, seen, tree);
  for (const position of [own, ...tree.cursors().values()]) {
    const { cluster } = position;
    const known = reached.get(cluster);
    if (known !== undefined && known.index !== Infinity) positions.set(cluster, known);
    else if (!includes(cluster)) positions.set(cluster, { ...position, index: Infinity });
    else positions.set(cluster, starts.get(cluster) ?? { ...position, index: 0 });
  }
  return positions;
}

/**
 * Rewinds a position to this node's own if the node is behind the watcher. The changes that the
 * node merges after that position determine which events the watcher must receive again.
 */
function comeBackTo(here: readonly Position[], reached: Map<string, Position>): void {
  for (const position of here) {
    const { cluster, incarnation, index } = position;
    const known = reached.get(cluster);
    const isBehind = known?.incarnation === incarnation && known.index > index;
    // Index 0 means that nothing from that cluster has been replicated here yet.
    if (isBehind && known.index !== Infinity && index > 0) reached.set(cluster, position);
  }
}

/** The positions up to which a watcher needs no history, although this node may be behind them. */
function furthest(
  seen: ReadonlyMap<string, Position>,
  reached: ReadonlyMap<string, Position>,
): ReadonlyMap<string, Position> {
  const later = [...reached].filter(([cluster, at]) => {
    const known = seen.get(cluster);
    return known?.incarnation !== at.incarnation || known.index < at.index;
  });
  return new Map([...seen, ...later]);
}

/** Whether a lasting watch would pass over changes of a backend that were never imported. */
function skipsGap(
  { path, kind }: RegisteredWatch,
  tree: Tree,
  reached: ReadonlyMap<string, Position>,
): boolean {
  if (tree.authorities.gaps.length === 0 || isOnce(kind)) return false;
  return [...reached.values()].some(({ cluster, index }) => {
    return index <= lastGap(tree, path, isRecursive(kind), cluster === tree.cluster ? "" : cluster);
  });
}

/** Whether a lasting watch would pass over a time in which this cluster did not store its zone. */
function skipsAbsence(
  { path, kind }: RegisteredWatch,
  tree: Tree,
  seen: ReadonlyMap<string, Position>,
  reached: ReadonlyMap<string, Position>,
): boolean {
  const start = reached.get(tree.cluster)?.index ?? Infinity;
  if (start === Infinity || isOnce(kind)) return false;
  // A move brings the last writes of the other home along, and a handover records them as a gap.
  const { zones } = tree.holding;
  const { from: former = "" } =
    tree.handovers.of(path).next().value ?? tree.handovers.sharingOf(path) ?? {};
  const isHandedOver = zones.placementAt(path)?.roots !== undefined && seen.has(former);
  const isMoved = isHandedOver || zones.ownership(path).zone.moved !== undefined;
  // Under placements, so does the copy with which a mirror has regained a zone.
  const unseen = zones.placements.epoch > 0 ? start : 0;
  const from = isMoved ? start : (seen.get(tree.cluster)?.index ?? unseen);
  return tree.handovers.wasDropped(path, from, isRecursive(kind));
}

/** Whether a watch would pass over changes that came with a copy of their range. */
export function isInLack(
  { path, kind }: WatchSubject,
  tree: Tree,
  reached: ReadonlyMap<string, Position>,
): boolean {
  return tree.ranges.lacks.hides(path, isRecursive(kind), reached);
}
