import {
  type Change,
  isInGap,
  parentOf,
  type Position,
  type Transaction,
  type Tree,
} from "@meridian/tree";
import type { IWatch } from "@meridian/wire";
import { isOpenToAll } from "../access/visibility.ts";
import type { Refusal } from "../refusal.ts";
import { EarlyWatches } from "./early-watches.ts";
import { missedBy } from "./missed-writes.ts";
import { newsOf, type RegisteredWatch, reportOf, type WatchSink } from "./registered-watch.ts";
import { isOnce, isRecursive, type WatchSubject } from "./watch-events.ts";
import { isInLack, lost, WatchResume } from "./watch-resume.ts";
import { writesWithin } from "./wide-starts.ts";

/** The heap of a watch on a path of its own, and that of a position from which it resumes. */
const watchBytes = 448;
const positionBytes = 1_024;

/** The result of opening a watch: a watch that `WatchResume.run` starts, or a refusal. */
export type Registration =
  | { readonly ok: true; readonly watch: RegisteredWatch; readonly catchUp: WatchResume }
  | { readonly ok: false; readonly refusal: Refusal };

/** Live watches that share the same report for each transaction. */
interface Group extends WatchSubject {
  /** The group's watches, in arbitrary order. Each watch stores its own index. */
  readonly watches: RegisteredWatch[];
}

/**
 * The live watches of a node. Each watch receives the events of one transaction together and in
 * order, and watches with the same subject share the report. A resuming watch first receives the
 * events it missed from the history, or an error: there are no silent gaps.
 */
export class WatchRegistry {
  readonly #exact = new Map<string, Group[]>();
  readonly #recursive = new Map<string, Group[]>();
  /**
   * The path lengths that recursive watches have used. Ancestors of other lengths are not looked
   * up.
   */
  readonly #recursiveLengths = new Set<number>();
  readonly #early = new EarlyWatches();
  #size = 0;
  #gaps: readonly object[] = [];
  #unseen: readonly object[] = [];

  /** Number of live watches. */
  get size(): number {
    return this.#size;
  }

  /**
   * Opens a watch as of the tree's current state. `own` is the position of the local cluster. The
   * watch receives no events until `run` is called on the returned `catchUp`.
   */
  open(id: number, request: IWatch, tree: Tree, own: Position, sink: WatchSink): Registration {
    this.endAtGaps(tree);
    const watch = watchOf(id, request, sink);
    const begin = (awaited: readonly Position[]): void => {
      this.begin(watch);
      for (const position of awaited) {
        this.#early.add(watch, position);
        watch.seen?.awaited.add(position.cluster);
      }
    };
    const resumed = WatchResume.from(request.from, watch, tree, own, begin);
    return typeof resumed === "string"
      ? { ok: false, refusal: lost(watch.path, resumed) }
      : { ok: true, watch, catchUp: resumed };
  }

  /** Removes a watch. */
  remove(watch: RegisteredWatch): void {
    const index = isRecursive(watch.kind) ? this.#recursive : this.#exact;
    const groups = index.get(watch.path);
    const group = groups?.find((known) => isSame(known, watch));
    if (groups === undefined || group === undefined || !takeOut(group.watches, watch)) return;
    this.#size -= 1;
    if (watch.seen !== undefined) this.#early.delete(watch);
    if (group.watches.length > 0) return;
    groups.splice(groups.indexOf(group), 1);
    if (groups.length === 0) index.delete(watch.path);
  }

  /**
   * Notifies watches of an applied entry. `redirect` ends those that a new zone table sends away.
   * They first hear of the roots that the table creates, which no other cluster would report.
   */
  onApplied(transactions: readonly Transaction[], tree: Tree, redirect?: () => void): void {
    const rooting = redirect && transactions.find(createsRoots);
    if (rooting === undefined) redirect?.();
    const reached = this.#early.isEmpty ? undefined : this.#endAtCopies(tree);
    for (const transaction of transactions) {
      this.notify(transaction, tree);
      if (transaction === rooting) redirect?.();
    }
    reached?.forEach(([watch, { cluster }]) => watch.seen?.awaited.delete(cluster));
    this.endAtGaps(tree);
  }

  /**
   * Returns the awaited positions that the tree has reached. A watch ends if a copy has jumped over
   * its position, because the differences are not those from the state that it has seen.
   */
  #endAtCopies(tree: Tree): ReturnType<EarlyWatches["takeReached"]> {
    const reached = this.#early.takeReached(tree);
    for (const [watch, position] of reached) {
      if (!writesWithin(watch.path, position, tree)) continue;
      const from = new Map([[position.cluster, position]]);
      const outcome = isInLack(watch, tree, from) ? "compacted" : tree.outcomeAt(from);
      if (outcome === "continue" || watch.seen === undefined) continue;
      watch.sink.fail(watch, lost(watch.path, outcome));
      // It may have awaited several clusters.
      watch.seen = undefined;
    }
    return reached;
  }

  /**
   * Tells the watches that are ahead of this node how far a copy has brought it. A copy may end
   * without a transaction, and their events would then keep sending them back to before it.
   */
  onCopied(tree: Tree): void {
    const cursors = [...tree.cursors().values()];
    for (const { watches } of [...this.#exact.values(), ...this.#recursive.values()].flat())
      for (const { seen } of watches) seen?.reach(cursors);
  }

  /** Notifies watches of a transaction that was just applied to the tree. */
  notify(transaction: Transaction, tree: Tree): void {
    if (this.#size === 0) return;
    if (!transaction.changes.some((it) => it.skipsWrites)) return this.#report(transaction, tree);
    const misses = missedBy(transaction, tree);
    this.#endAll((watch) => !isOnce(watch.kind) && misses(watch));
    this.#report(transaction, tree);
    // A one-shot watch that has fired needs no further event.
    this.#endAll(misses);
  }

  #report(transaction: Transaction, tree: Tree): void {
    let isOpen: boolean | undefined;
    const { changes } = transaction;
    for (const [group, places] of this.#concerned(changes)) {
      isOpen ??= isOpenToAll(tree, changes);
      const shared = reportOf(group, transaction, tree, { places });
      if (shared === undefined && isOpen) continue;
      const own = isOpen
        ? transaction
        : { ...transaction, changes: places.flatMap((at) => changes[at] ?? []) };
      // One-shot watches leave the group during the loop.
      for (const watch of group.watches.slice()) {
        const skips = !isOpen && watch.sink.access.screen(watch, own);
        if (typeof skips === "object") {
          watch.sink.fail(watch, skips);
          continue;
        }
        const isShared = watch.seen === undefined && !skips;
        const report = isShared ? shared : newsOf(watch, transaction, tree, skips, places);
        if (report === undefined) continue;
        if (report.refusal !== undefined) {
          watch.sink.fail(watch, report.refusal);
          continue;
        }
        if (isOnce(watch.kind)) this.remove(watch);
        watch.sink.deliver(watch, report);
      }
    }
  }

  /** Ends the persistent watches that a new gap concerns, in a backend's writes or a home's. */
  endAtGaps({ authorities: { gaps }, handovers: { unseen } }: Tree): void {
    if (gaps === this.#gaps && unseen === this.#unseen) return;
    const known = new Set([...this.#gaps, ...this.#unseen]);
    const added = [...gaps, ...unseen].filter((gap) => !known.has(gap));
    this.#gaps = gaps;
    this.#unseen = unseen;
    if (added.length === 0) return;
    this.#endAll(({ path, kind }) => {
      return !isOnce(kind) && added.some((gap) => isInGap(gap, path, isRecursive(kind)));
    });
  }

  #endAll(isConcerned: (watch: RegisteredWatch) => boolean): void {
    for (const { path, watches } of [...this.#exact.values(), ...this.#recursive.values()].flat()) {
      for (const watch of watches.filter(isConcerned))
        watch.sink.fail(watch, lost(path, "compacted"));
    }
  }

  /** Makes a watch live, so that it receives everything applied from now on. */
  begin(watch: RegisteredWatch): void {
    const index = isRecursive(watch.kind) ? this.#recursive : this.#exact;
    const groups = index.get(watch.path);
    const group = groups?.find((known) => isSame(known, watch));
    if (group === undefined) {
      const { path, kind, withData } = watch;
      const own = { path, kind, withData, watches: [watch] };
      watch.place = 0;
      // Most paths have one watch, and an array literal uses a third of a grown array's memory.
      if (groups === undefined) index.set(path, [own]);
      else groups.push(own);
    } else watch.place = group.watches.push(watch) - 1;
    if (index === this.#recursive) this.#recursiveLengths.add(watch.path.length);
    this.#size += 1;
  }

  /**
   * The groups affected by changes, each with the indexes of its changes. A multi may delete 40,000
   * watched znodes, and no group should scan all of them.
   */
  #concerned(changes: readonly Change[]): Map<Group, readonly number[]> {
    const concerned = new Map<Group, number[]>();
    for (const [place, { path, kind }] of changes.entries()) {
      collect(this.#exact.get(path), place, concerned);
      if (kind !== "changed") collect(this.#exact.get(parentOf(path)), place, concerned);
      if (this.#recursive.size === 0) continue;
      for (let end = path.length; end > 0; end = path.lastIndexOf("/", end - 1)) {
        if (!this.#recursiveLengths.has(end)) continue;
        collect(this.#recursive.get(path.slice(0, end)), place, concerned);
      }
      collect(this.#recursive.get("/"), place, concerned);
    }
    return concerned;
  }
}

/** Creates a watch that is not live yet. */
export function watchOf(id: number, request: IWatch, sink: WatchSink): RegisteredWatch {
  const { path, kind, withData, hidden, isUnresumable } = request;
  const bytes = bytesOfWatch(request);
  const seen = undefined;
  return { id, path, kind, withData, hidden, isUnresumable, sink, seen, bytes, place: 0 };
}

/** The heap that a watch takes. */
export function bytesOfWatch({ path, from }: IWatch): number {
  let bytes = watchBytes + 2 * path.length;
  for (const { cluster } of from) bytes += positionBytes + 2 * cluster.length;
  return bytes;
}

function createsRoots({ changes }: Transaction): boolean {
  return changes.some(({ kind, stat }) => kind === "created" && stat.czxid === 0);
}

function isSame(one: WatchSubject, other: WatchSubject): boolean {
  return one.kind === other.kind && one.withData === other.withData;
}

/** Removes a watch by moving the last watch into its slot. */
function takeOut(watches: RegisteredWatch[], watch: RegisteredWatch): boolean {
  const { place } = watch;
  if (watches[place] !== watch) return false;
  const last = watches.pop();
  if (last === undefined || last === watch) return true;
  watches[place] = last;
  last.place = place;
  return true;
}

function collect(
  from: readonly Group[] | undefined,
  place: number,
  into: Map<Group, number[]>,
): void {
  if (from === undefined) return;
  for (const group of from) {
    const places = into.get(group);
    if (places === undefined) into.set(group, [place]);
    else if (places.at(-1) !== place) places.push(place);
  }
}
