import { applyCommand } from "./apply-command.ts";
import { type Rehearse, rehearse } from "./authority/rehearsal.ts";
import type { Change, Position, Transaction } from "./change.ts";
import type { Command, Operation } from "./command.ts";
import type { Failure, Refused } from "./failure.ts";
import { hexOf } from "./nodes/hash.ts";
import type { HistoryRead, LastMerge } from "./history/history.ts";
import { type Footprint, footprintOf } from "./footprint.ts";
import { growthOf } from "./costs/growth.ts";
import { WriteCosts } from "./costs/write-costs.ts";
import { foresee, refuseSize } from "./nodes/node-commands.ts";
import { type RecordRefusal, refuseRecordWrite, type Writer } from "./records/record-write.ts";
import type { Surroundings } from "./records/unmatched-entries.ts";
import type { TreeOptions } from "./tree-options.ts";
import { isTight } from "./quotas/quota-meter.ts";
import { importSealedHistory, type SealedHistoryImport } from "./earlier/sealed-history.ts";
import type { StoredValue } from "./nodes/stored-value.ts";
import { refuseUnreadable } from "./values/needed-values.ts";
import type { PlainNode } from "./nodes/plain-node.ts";
import { beginDigest, type CheckedDigest, digestOf } from "./snapshot/digest.ts";
import { finishRestore, restorePlain, restoreRecord } from "./snapshot/restore.ts";
import { rangesOf, type TreeRanges } from "./ranges/tree-ranges.ts";
import type { Applied } from "./result.ts";
import { type SeedFilter, type SeedRange, seedRanges } from "./remote/seed.ts";
import type { Copies } from "./remote/copies.ts";
import { type SnapshotRecord, takeSnapshot, type TreeSnapshot } from "./snapshot/snapshot.ts";
import type { Stores } from "./stores/stores.ts";
import { State, type TreeLimits } from "./state.ts";
import { digestZone, type ZoneDigest } from "./zones/zone-digest.ts";
import { ValueReader } from "./values/reader.ts";
import { Znode } from "./nodes/znode.ts";
import { mirrorNodes, mirrorProgress, mirrorTransaction } from "./remote/edge-mirror.ts";
import { PlacementView } from "./zones/placement-view.ts";

/** Builds a tree from a snapshot's records, which must be added in order. */
export interface TreeRestorer {
  add(record: SnapshotRecord): void;
  /** Adds a plain node. The restorer keeps no reference to its buffers. */
  addPlain(node: PlainNode, stored?: StoredValue): void;
  /** Returns the tree, usable at once; see `catchUp`. */
  finish(): Tree;
  /** After `finish`; see `importSealedHistory`. */
  importHistory(note: string): SealedHistoryImport;
}

/**
 * The state machine of a cluster: it takes committed commands and returns results and changes. The
 * same commands produce the same tree on every replica. One tree holds the nodes that the cluster
 * owns, its mirrors of other clusters, and the eventual zones. The zone table distinguishes them.
 *
 * This class has the commands, the history, digests and snapshots. It inherits the other reads from
 * `ContentView` and `PlacementView`.
 */
export class Tree extends PlacementView {
  /** The snapshots of other clusters that have arrived in part. */
  readonly copies: Readonly<Pick<Copies, "all" | "hasTorn" | "tornAt" | "mixedAt">>;
  readonly costs: WriteCosts;
  readonly ranges: TreeRanges;
  readonly stores: Stores;
  readonly queues: Readonly<Omit<State["nodes"]["queues"], "note">>;
  readonly versions: Pick<
    State["versions"],
    "findWrite" | "total" | "limited" | "bytesOf" | "compactionOf" | "fit" | "dropCompacted"
  >;
  readonly requests: Pick<State["requests"], "get" | "isDue" | "bytes">;
  readonly formerHomes: Pick<State["formerHomes"], "at" | "all">;
  readonly handovers: Pick<
    State["handovers"],
    "of" | "arrivalOf" | "sharingOf" | "periods" | "wasDropped" | "awaitsCopy" | "unseen"
  >;
  /** A key-value view of the nodes. */
  readonly values: ValueReader;
  readonly #state: State;
  /** The most recently computed zone digest. */
  #digested: { index: number; path: string; digest: ZoneDigest } | undefined;

  constructor({ incarnation = 1, limits = {}, archive, values }: TreeOptions = {}) {
    const state = new State(limits, incarnation, archive, values);
    super(state);
    this.#state = state;
    this.versions = this.#state.versions;
    this.values = new ValueReader(this.#state, true);
    this.costs = new WriteCosts(state);
    this.copies = this.#state.copies;
    this.stores = this.#state.stores;
    this.queues = this.#state.nodes.queues;
    this.ranges = rangesOf(this.#state);
    this.requests = this.#state.requests;
    this.formerHomes = this.#state.formerHomes;
    this.handovers = this.#state.handovers;
  }

  /**
   * Creates an empty mirror of a cluster's view, for an edge in `region`. `mirrorSeed` fills it.
   * Then `mirror` applies each transaction once, in order, and `mirrorProgress` records the
   * position reached. `regions` are those with a cluster, by the edge's configuration.
   */
  static mirrorOf(
    cluster: string,
    incarnation: number,
    region: string = cluster,
    regions: readonly string[] = [],
  ): Tree {
    const tree = new Tree({ incarnation });
    tree.#state.cluster = cluster;
    tree.#state.edgeRegion = region;
    tree.#state.configuredRegions = regions;
    tree.#state.nodes.insert(Znode.blank("/"));
    return tree;
  }

  /**
   * Builds a tree from the records of a snapshot. Pass the cluster's current `incarnation` if it
   * may have been raised since the snapshot was taken.
   */
  static restorer({ incarnation, ...options }: TreeOptions = {}): TreeRestorer {
    const tree = new Tree(options);
    return {
      add: (record) => restoreRecord(tree.#state, record),
      addPlain: (node, stored) => restorePlain(tree.#state, node, stored),
      importHistory: (note) => importSealedHistory(tree.#state, note),
      finish: () => {
        finishRestore(tree.#state, incarnation);
        return tree;
      },
    };
  }

  get limits(): TreeLimits {
    return this.#state.limits;
  }

  /**
   * Whether all work deferred by a restore is done. Until `catchUp` completes it, path lookups are
   * slower, and a digest takes time proportional to the number of nodes.
   */
  get isSettled(): boolean {
    return !this.#state.nodes.isBehind;
  }

  /**
   * Continues the work deferred by a restore, for up to `nodesMax` nodes. Returns true if more
   * remains.
   */
  catchUp(nodesMax: number): boolean {
    return this.#state.nodes.catchUp(nodesMax);
  }

  /** Index of the last entry that was applied or skipped. */
  get appliedIndex(): number {
    return this.#state.appliedIndex;
  }

  /** Estimates of the tree's memory and disk usage. */
  get footprint(): Footprint {
    return footprintOf(this.#state);
  }

  /** Whether a write would grow the tree; see `growthOf`. */
  isGrowth(operation: Operation, exceptLocks: boolean = false): boolean {
    const { heapBytes, dataBytes } = growthOf(this.#state, operation, exceptLocks);
    return heapBytes + dataBytes > 0;
  }

  /** Returns a refusal if a client's write exceeds the size limits, otherwise undefined. */
  refuseSize(operation: Operation): Failure | undefined {
    return refuseSize(this.#state, operation);
  }

  /** Whether the data of any node is outside of memory. */
  get hasStoredValues(): boolean {
    return this.#state.nodes.stored.count > 0;
  }

  /** See `refuseUnreadable`. */
  refuseUnreadable(operation: Operation): ReturnType<typeof refuseUnreadable> {
    return refuseUnreadable(this.#state.nodes, operation);
  }

  /** Returns the refusal of a write that would damage a record below `/meridian`. */
  refuseRecordWrite(
    operation: Operation,
    writer: Writer,
    surroundings?: Surroundings,
  ): RecordRefusal | undefined {
    return refuseRecordWrite(this.#state, operation, writer, surroundings);
  }

  /** Whether a write might exceed a quota now, without false negatives. `foresee` is exact. */
  isTight(operation: Operation): boolean {
    const { nodes } = this.#state;
    return !nodes.quotas.isEmpty && isTight(nodes, nodes.quotas, operation);
  }

  /**
   * Returns the refusal that a client's write would get as the next command, or undefined if it
   * would succeed. Takes as long as the write itself, and changes nothing.
   */
  foresee(command: Command): Refused | undefined {
    return foresee(this.#state, command);
  }

  /** Lets `play` tentatively apply commands, one after another. The tree is left unchanged. */
  rehearse<Outcome>(play: (attempt: Rehearse) => Outcome): Outcome {
    return rehearse(this.#state, play);
  }

  /** While set, up to 64 MiB more history stay in memory, for consumers that read a snapshot. */
  extendHistory(isExtended: boolean): void {
    this.#state.history.extend(isExtended);
  }

  /** Whether all transactions applied after a local index are still retained. */
  reaches(index: number): boolean {
    return this.#state.history.reaches(index);
  }

  /**
   * Returns a batch of the transactions after a local index. To continue, pass the index of the
   * last one: transactions that share an index are always returned together.
   */
  changesSince(index: number): HistoryRead {
    return this.#state.history.since(index);
  }

  /** A number that changes when a copy of another cluster ends, and its history begins anew. */
  get copyCount(): number {
    return this.#state.history.copyCount;
  }

  /** Whether a reader can resume from the given per-cluster positions. */
  outcomeAt(positions: ReadonlyMap<string, Position>): HistoryRead["outcome"] {
    return this.#state.history.outcomeAt(positions);
  }

  /**
   * Returns a batch of each cluster's transactions after its position. To continue, pass the `next`
   * of the previous batch as `from`. Transactions that change nothing at or below `path` may be
   * left out, with only their last positions reported.
   */
  changesAfter(
    positions: ReadonlyMap<string, Position>,
    from?: number,
    path?: string,
  ): HistoryRead {
    return this.#state.history.after(positions, from, path);
  }

  /**
   * Returns the last retained transaction that changed a path in an eventual zone. Any changes that
   * arrived later lost to it.
   */
  lastMerged(path: string): LastMerge | undefined {
    return this.#state.history.lastMerged(path);
  }

  /**
   * Returns up to `limit` of this cluster's containers and TTL nodes that are due for deletion.
   * Each call examines a bounded number of nodes and continues where the previous one stopped.
   */
  dueReaps(nowMs: number, limit: number): readonly string[] {
    const { nodes, reaps } = this.#state;
    return reaps.due(nodes, nowMs, limit, (path) => this.#state.tends(path));
  }

  /**
   * Whether batched work is pending: deleting the nodes of ended sessions, moving zones and moved
   * stores, or counting nodes that predate their quota. Each `reap` command continues this work,
   * even if it has no paths.
   */
  get isBehind(): boolean {
    const { nodes, sessions, strays, leftovers } = this.#state;
    return sessions.endingCount + strays.size + leftovers.length > 0 || nodes.quotas.isCounting;
  }

  /**
   * Hashes some of the nodes that have changed since the last digest, to prepare `digest`. Returns
   * true while enough remain that a digest would take milliseconds.
   */
  prepareDigest(nodesMax: number): boolean {
    return this.#state.nodes.refreshHashes(nodesMax);
  }

  /** Digest of the replicated state. It is equal on all replicas at the same index. */
  digest(): string {
    return digestOf(this.#state);
  }

  /**
   * Begins the digest at the current index, which is finished while the tree changes. Call the
   * result between commands until it returns the digest. The next `renewed` nodes of a pass over
   * the tree are hashed again although they have not changed.
   */
  beginDigest(renewed: number): () => CheckedDigest | undefined {
    return beginDigest(this.#state, renewed);
  }

  /**
   * Digest of the eventual values at or below a prefix. It is equal in regions that have merged the
   * same changes.
   */
  eventualDigest(prefix: string): string {
    return hexOf(this.#state.eventual.digest(prefix));
  }

  /**
   * Summarizes this cluster's copy of the zone that contains a path. Takes time proportional to the
   * zone's node count. The last result is cached, because a client that moves a zone sends several
   * requests at once.
   */
  zoneDigest(path: string): ZoneDigest {
    const { appliedIndex: index, edgeRegion } = this.#state;
    // An edge's data can change while its index stays the same.
    const isKnown = edgeRegion === undefined && this.#digested?.index === index;
    if (this.#digested === undefined || !isKnown || this.#digested.path !== path) {
      this.#digested = { index, path, digest: digestZone(this.#state, path) };
    }
    return this.#digested.digest;
  }

  /** Advances past an entry that is not a command. */
  skip(index: number): void {
    this.#state.appliedIndex = Math.max(this.#state.appliedIndex, index);
  }

  /**
   * Applies a committed command. `index` becomes the zxid of its changes. A retried write returns
   * its original result and changes nothing.
   */
  apply(index: number, term: number, command: Command): Applied {
    return applyCommand(this.#state, index, term, command);
  }

  /**
   * Applies a transaction from the upstream region. Edges only. A duplicate transaction has no
   * effect. A transaction with index 0 is part of a snapshot that the region replicated.
   */
  mirror(transaction: Transaction): Applied {
    return mirrorTransaction(this.#state, transaction);
  }

  /** Adds nodes from a snapshot of the upstream region. Edges only; call this before `mirror`. */
  mirrorSeed(nodes: readonly Change[]): void {
    mirrorNodes(this.#state, nodes);
  }

  /**
   * Records that the data received so far matches the upstream region's state at `index` in its own
   * history, and at `cursors` in the other clusters' histories.
   */
  mirrorProgress(index: number, cursors: Iterable<Position>): void {
    mirrorProgress(this.#state, index, cursors);
  }

  /** Returns a snapshot at the current index. It is read in slices while the tree changes. */
  snapshot(): TreeSnapshot {
    return takeSnapshot(this.#state);
  }

  /**
   * Yields the current state for a new consumer, in ranges of about `rangeBytesMax`, while the tree
   * continues to change. A caller that stops early must call `return` on the generator; otherwise
   * it keeps accumulating copies of changed nodes. A reader that is too slow gets a
   * `ViewLostError`.
   */
  seed(filter: SeedFilter, rangeBytesMax: number): Generator<SeedRange, undefined> {
    return seedRanges(this.#state, filter, rangeBytesMax);
  }
}
