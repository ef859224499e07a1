import {
  type Change,
  isMerged,
  type LastMerge,
  parentOf,
  type Position,
  type Transaction,
  type Tree,
} from "@meridian/tree";

/** The position of a transaction in its origin's history. */
type Place = Pick<LastMerge, "origin" | "incarnation" | "index">;

/** Maximum number of paths tracked for a watch while this node is behind the watcher. */
const toldMax = 10_000;

/**
 * Decides which changes are new to a watch that resumed on this node.
 *
 * Regions merge each other's writes in different orders. Suppose a watcher saw region A's write win
 * over region B's on another node, and this node merges B's write first. Reporting it would leave
 * the watcher with a value that no region has, so the filter drops changes that lost to a write the
 * watcher has already seen.
 */
export class ResumeFilter {
  /**
   * The clusters whose mirrors are behind the watcher. A copy of such a cluster has no news: either
   * the watcher has seen that state, or the copy ends the watch.
   */
  readonly awaited: Set<string> = new Set();
  readonly #seen: ReadonlyMap<string, Position>;
  /** The positions that the watcher has sent. `#seen` also passes over what it does not need. */
  readonly #token: ReadonlyMap<string, Position>;
  /** The positions seen by the watcher that this node has not reached yet. */
  readonly #ahead: Map<string, Position>;
  /** This node's positions in the clusters for which it is behind the watcher. */
  readonly #here = new Map<string, Position>();
  /** Paths that this node has reported while behind; undefined if there were too many to track. */
  #told: Set<string> | undefined = new Set();

  /** `positions` are this node's own positions. */
  constructor(
    seen: Iterable<Position>,
    positions: Iterable<Position>,
    token: ReadonlyMap<string, Position>,
  ) {
    this.#token = token;
    this.#seen = new Map(Array.from(seen, (position) => [position.cluster, position]));
    this.#ahead = new Map(this.#seen);
    this.reach(positions);
  }

  /** Whether the watcher has seen a position that this node has not reached yet. */
  get isAhead(): boolean {
    return this.#ahead.size > 0;
  }

  /** Records that this node has reached `positions`, and has filtered all earlier changes. */
  reach(positions: Iterable<Position>): void {
    for (const position of positions) {
      const { cluster, incarnation, index } = position;
      const known = this.#ahead.get(cluster);
      if (known?.incarnation !== incarnation) continue;
      if (known.index <= index) {
        this.#ahead.delete(cluster);
        this.#here.delete(cluster);
      } else if (index > 0) this.#here.set(cluster, position);
    }
  }

  /**
   * The changes of a transaction that are new to the watcher; undefined if there are none. If this
   * node has since sent the watcher a losing value, the winner is sent again.
   */
  newsOf(transaction: Transaction, tree: Tree): Transaction | undefined {
    const isSeen = this.#covers(transaction);
    const isOldCopy = transaction.index === 0 && this.awaited.has(transaction.origin);
    const news: Change[] = [];
    for (const change of transaction.changes) {
      if (isSeen || (isOldCopy && tree.ownership(change.path).cluster !== undefined)) {
        if (this.#told?.has(change.path) !== false) news.push(change);
        continue;
      }
      const told = this.#unseen(change, transaction, tree);
      if (told === undefined) continue;
      news.push(...impliedBefore(told, transaction, tree), told);
      news.push(...this.#goneWith(told, transaction, tree));
    }
    if (news.length === 0) return undefined;
    const { changes } = transaction;
    const isAll = news.length === changes.length && news.every((one, at) => one === changes[at]);
    return isAll ? transaction : { ...transaction, changes: news };
  }

  /** Whether the watcher may know a change from `newsOf`, or a later state of its znode. */
  maybeSeen(change: Change, transaction: Transaction, tree: Tree): boolean {
    if (this.#covers(transaction)) return true;
    const { cluster: owner, zone } = tree.ownership(change.path);
    if (owner !== undefined) {
      // A position in the new home may come from a read of this zone, or of another.
      const isPastMove = (this.#token.get(owner)?.index ?? 0) > (zone.moved?.since ?? Infinity);
      return isPastMove && transaction.origin !== owner;
    }
    // Each region makes blank parents on its own.
    if (change.stamp === undefined) return true;
    return [...this.#ahead.values()].some((known) => {
      const { cluster } = known;
      if (cluster === transaction.origin || !tree.regions.includes(cluster)) return false;
      if (cluster === tree.cluster) return tree.appliedIndex < known.index;
      return (tree.cursors().get(cluster)?.index ?? 0) < known.index;
    });
  }

  /**
   * Records a transaction whose changes are new to the watcher, whether or not the watch reported
   * them.
   */
  pass(transaction: Transaction, news: readonly Change[], isReported: boolean, tree: Tree): void {
    const { origin: cluster, incarnation, index } = transaction;
    if (index > 0) this.reach([{ cluster, incarnation, index }]);
    if (!this.isAhead) return;
    for (const { path } of news) this.#note(path, isReported, tree);
  }

  /**
   * Records a path and its ancestors, because a new znode keeps its parents alive even if the
   * watcher has seen them deleted. A watch on such a parent need not report the znodes below it.
   */
  #note(path: string, isReported: boolean, tree: Tree): void {
    const { prefix } = tree.ownership(path).zone;
    if (isReported) this.#told?.add(path);
    for (let place = parentOf(path); place.length > prefix.length; place = parentOf(place)) {
      this.#told?.add(place);
    }
    if (this.#told !== undefined && this.#told.size > toldMax) this.#told = undefined;
  }

  /**
   * The positions from which the watcher must resume on another node after these changes. Writes
   * that this node has not merged yet may have superseded the changes.
   */
  backTo(told: readonly Change[]): readonly Position[] {
    return told.some(isMerged) ? [...this.#here.values()] : [];
  }

  /**
   * The change to report in place of an unseen one; undefined if it lost to a change already seen.
   */
  #unseen(change: Change, transaction: Transaction, tree: Tree): Change | undefined {
    if (!isMerged(change)) return change;
    const { path, stamp, kind } = change;
    const last = tree.lastMerged(path);
    if (last === undefined || isSame(last, transaction) || !this.#covers(last)) return change;
    const isImplied = stamp === undefined && kind !== "changed";
    if (isImplied || last.isWritten) return undefined;
    // The last merge created the znode at `path` only implicitly, by writing a descendant. In the
    // watcher's previous region, that merge may have changed nothing, and the znode may have kept a
    // value.
    const node = tree.get(path);
    if (node === undefined) return { ...change, kind: "deleted", data: new Uint8Array(0) };
    return { ...change, kind: "changed", ...node };
  }

  /**
   * The implicit parents of a deleted znode in an eventual zone. The watcher may have been in a
   * region where that znode kept them alive, so their deletion must be reported.
   */
  #goneWith(change: Change, { changes }: Transaction, tree: Tree): readonly Change[] {
    const gone: Change[] = [];
    if (change.kind !== "deleted" || change.stamp === undefined) return gone;
    const { prefix } = tree.ownership(change.path).zone;
    for (
      let path = parentOf(change.path);
      path.length > prefix.length && tree.stat(path) === undefined;
      path = parentOf(path)
    ) {
      const last = tree.lastMerged(path);
      if (last === undefined || !this.#covers(last)) continue;
      if (changes.every((other) => other.path !== path)) gone.push({ ...change, path });
    }
    return gone;
  }

  #covers({ origin, incarnation, index }: Place): boolean {
    // Snapshot parts have no position in their origin's history, so no watcher has seen them.
    if (index === 0) return false;
    const known = this.#seen.get(origin);
    return known?.incarnation === incarnation && known.index >= index;
  }
}

/**
 * The implicit parents of a znode that was created or changed in an eventual zone. The watcher may
 * have seen them deleted in a region that did not have this znode.
 */
function impliedBefore(change: Change, { changes }: Transaction, tree: Tree): readonly Change[] {
  if (change.kind === "deleted" || change.stamp === undefined) return [];
  const { zone } = tree.ownership(change.path);
  const implied: Change[] = [];
  for (let path = parentOf(change.path); path.length > zone.prefix.length; path = parentOf(path)) {
    const node = tree.get(path);
    if (node === undefined || node.stat.czxid !== 0) continue;
    if (changes.some((other) => other.path === path)) continue;
    const { data, stat } = node;
    implied.unshift({ kind: "created", path, data, stat, mode: "persistent", ttlMs: 0 });
  }
  return implied;
}

/** Whether two positions are equal. Each position in an origin's history is merged only once. */
function isSame(one: Place, other: Place): boolean {
  const { origin, incarnation, index } = one;
  return other.origin === origin && other.incarnation === incarnation && other.index === index;
}
