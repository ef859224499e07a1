import type { Configuration, NodeId } from "@meridian/consensus";
import {
  type FreshSnapshot,
  type PackedRecords,
  type Storage,
  StorageError,
  type ValueList,
} from "@meridian/storage";
import { type Tree, ViewLostError } from "@meridian/tree";
import type { Clock, Log } from "@meridian/serving";
import { invariant } from "@meridian/transport";
import type { Level } from "../health/capacity.ts";
import { withValueFiles } from "../membership/abilities-note.ts";
import { restAfter } from "./pacing.ts";
import { LogHold } from "./log-hold.ts";
import { SnapshotEncoder } from "./snapshot-encoder.ts";
import { ValueBalance } from "./value-balance.ts";

/** Maximum number of entries that a witness keeps, even if a full member is further behind. */
const witnessEntriesMax = 1_000_000;
/**
 * Number of changes between snapshots, per tree node. A snapshot's cost is proportional to the
 * number of nodes, so the amortized cost per change is at most two nodes, and a restart replays at
 * most half as many changes as it reads nodes.
 */
const changesPerNode = 0.5;
/**
 * Number of changes that trigger a snapshot, however few entries they are in. A replay takes about
 * a second for them.
 */
const changesMax = 50_000;
/**
 * Total entry size that triggers a snapshot, regardless of the number of entries. LevelDB maps its
 * tables into memory when it deletes them, so the log on disk must stay small.
 */
const entryBytesMax = 8 * 1024 * 1024;
/**
 * Like `entryBytesMax`, but including entries that the storage keeps in separate files. It bounds
 * what a restart must replay.
 */
const largeBytesMax = 64 * 1024 * 1024;
/**
 * Total entry size that is enough to retain for slightly lagging members, even if that is only a
 * few entries. Beyond it, the log reaches only as far back as a replay is faster than a snapshot.
 */
const keptBytesMin = 64 * 1024 * 1024;
/** A member takes large values from files about four times as fast as it applies their entries. */
const keptForValues = { share: 1 / 4, bytesMax: 256 * 1024 * 1024 };
/**
 * For a large tree, the entry size that triggers a snapshot is this multiple of the data size,
 * which bounds the amortized snapshot cost per write.
 */
const entryBytesPerDataByte = 4;
/**
 * The data that `snapshotEntries` entries pay for, however small they are. With the default, that
 * is about 1 KiB for each, which a write that comes alone takes on disk anyway.
 */
const paidBytes = 64 * 1024 * 1024;
/**
 * A large tree is snapshotted early if at most `changesMax` changes arrive within `ms`. Doing so
 * while idle delays no clients and speeds up restarts, since replaying a change takes several times
 * longer than reading a node.
 */
const quiet = { ms: 2_000, changesMax: 1_000 };
/** Before a planned stop, a snapshot is worth taking if the log weighs this share of it. */
const stopShare = 1 / 4;

/**
 * When disk space is low, a snapshot is taken only if it frees at least this much plus a fraction
 * of its own size.
 */
const reclaimedBytesMin = 4 * 1024 * 1024;
const reclaimedShares = { ample: Infinity, low: 1 / 2, full: 1 / 8, exhausted: 1 / 8 };
/** Retry delay after a snapshot runs out of disk space. */
const fullPauseMs = 2_000;

/** The dependencies of `SnapshotTaker`. */
export interface SnapshotOptions {
  readonly storage: Storage;
  readonly witness: boolean;
  readonly clock: Clock;
  readonly log: Log;
  readonly node: NodeId;
  readonly snapshotEntries: number;
  /** Number of entries retained behind a snapshot, for members that are slightly behind. */
  readonly keptEntries: number;
}

/** The core's view of the applied log and of members that are catching up; see `Raft`. */
export interface AppliedLog {
  configurationAt(index: number): Configuration | undefined;
  termAt(index: number): number | undefined;
  catchingUp(): ReadonlyMap<NodeId, number>;
}

/** A request to write all files anew. */
interface Rewrite {
  readonly done: Promise<void>;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Takes a snapshot when the log has grown enough, and then compacts the log. Snapshots are written
 * in slices, interleaved with other work.
 */
export class SnapshotTaker {
  /** The current scarcity of disk space. Less of the log is retained as space runs low. */
  disk: Level = "ample";
  /** The `Tree.residueIndex` of the leader. A witness has no tree that could tell. */
  leaderResidueIndex = 0;
  readonly #options: SnapshotOptions;
  readonly #tree: () => Tree;
  readonly #onFailure: (error: unknown) => void;
  readonly #hold: LogHold;
  readonly #balance: ValueBalance;
  #busy = false;
  #stopped = false;
  /** Size of the entries applied since the newest snapshot. */
  #entryBytes = 0;
  /** Number of znodes that those entries have changed. */
  #changes = 0;
  /** The index that a snapshot should reach before the member stops, or 0. */
  #stopIndex = 0;
  /** The storage's `largeBytes` at the time of the newest snapshot. */
  #largeBytesBefore = 0;
  /** Estimated size of the newest snapshot. */
  #savedBytes: number;
  #pausedUntilMs = -Infinity;
  #cancelWait: (() => void) | undefined;
  /** The requested rewrite, until it has ended. */
  #rewrite: Rewrite | undefined;

  constructor(options: SnapshotOptions, tree: () => Tree, onFailure: (error: unknown) => void) {
    this.#options = options;
    this.#tree = tree;
    this.#onFailure = onFailure;
    this.#hold = new LogHold(options.log);
    this.#balance = new ValueBalance(options.storage, tree);
    this.#savedBytes = tree().footprint.snapshotBytes;
  }

  /** Whether a snapshot or a compaction is freeing space on a full disk. */
  get isReclaiming(): boolean {
    return this.#busy && this.#isFull;
  }

  get #isFull(): boolean {
    return this.disk === "full" || this.disk === "exhausted";
  }

  /** Whether the snapshot that `planStop` asks for is not complete yet. */
  get delaysStop(): boolean {
    if (this.#stopIndex === 0 || this.#stopped) return false;
    if (this.#busy) return true;
    return (this.#options.storage.log.snapshot()?.index ?? 0) < this.#stopIndex && this.#isLong();
  }

  /** Asks for a snapshot without pauses, if that would shorten the next start noticeably. */
  planStop(): void {
    if (this.#isLong()) this.#stopIndex = this.#tree().appliedIndex;
  }

  /**
   * Starts a snapshot or compaction if one is due. Call this after applying `entryBytes` of entries
   * with so many `changes`. `safeIndex` is the index up to which witnesses may drop the log.
   */
  consider(applied: AppliedLog, safeIndex: number, entryBytes = 0, changes = 0): void {
    this.#entryBytes += entryBytes;
    this.#changes += changes;
    this.#hold.grow(entryBytes);
    if (this.#busy || this.#stopped) return;
    if (this.#rewrite !== undefined) return this.#beginRewrite(this.#rewrite, applied, safeIndex);
    if (this.#options.witness) return this.#trimWitness(applied, safeIndex);
    if (this.holdsResidue) return this.#purge(applied);
    if (this.disk !== "ample" && this.#reclaim(applied)) return;
    if (this.#stopIndex > 0 && this.delaysStop) return this.#begin(applied);
    if (!this.#isDue()) return;
    if (this.#replayed() >= this.#tree().nodeCount * changesPerNode) this.#begin(applied);
    else this.#awaitQuiet(applied);
  }

  /** Drops the entries that a witness need not keep, once there are enough of them. */
  #trimWitness(applied: AppliedLog, safeIndex: number): void {
    const { storage, snapshotEntries, keptEntries } = this.#options;
    const lastIndex = storage.log.lastIndex();
    const firstIndex = storage.log.firstIndex();
    const { appliedIndex } = this.#tree();
    this.#purgeWitness(applied, Math.min(safeIndex, appliedIndex));
    if (this.#busy) return;
    const wanted = Math.max(safeIndex - keptEntries, lastIndex - witnessEntriesMax);
    const floor = Math.min(wanted, appliedIndex, lastIndex);
    if (floor - firstIndex <= snapshotEntries || !this.#isStored(applied, floor)) return;
    const known = applied.configurationAt(floor);
    if (known !== undefined) void this.#run(() => this.#forget(floor, known));
  }

  /** Called when the leader's snapshot has replaced the tree and the log. */
  onInstalled(): void {
    this.#balance.begin()();
    this.#changes = 0;
    this.#savedBytes = this.#tree().footprint.snapshotBytes;
  }

  /**
   * Writes all of the member's files anew, with a snapshot of the tree in memory; see
   * `Storage.rewrite`. Callers share a rewrite that has not ended yet. If it rejects while the
   * member keeps running, it may be tried again.
   */
  rewrite(): Promise<void> {
    if (this.#stopped) return Promise.reject(stoppedError());
    if (this.#rewrite !== undefined) return this.#rewrite.done;
    let ends!: Omit<Rewrite, "done">;
    const done = new Promise<void>((resolve, reject) => (ends = { resolve, reject }));
    this.#rewrite = { done, ...ends };
    return done;
  }

  /**
   * Starts the work that no applied entry triggers, as on an idle cluster. Call this periodically,
   * unless the tree is being replaced.
   */
  sweep(applied: AppliedLog, safeIndex: number, isFull: boolean): void {
    this.#release(applied, isFull);
    const isWanted = this.#rewrite !== undefined || this.holdsResidue || this.disk !== "ample";
    if (isWanted || this.#stopIndex > 0) this.consider(applied, safeIndex);
    const { putBytes, listed } = this.#options.storage.values;
    if (putBytes + listed.length > 0) this.#tendValues(applied);
  }

  /** Takes a snapshot that frees many values, or that spares a restart from storing them again. */
  #tendValues(applied: AppliedLog): void {
    const { footprint } = this.#tree();
    if (this.#busy || this.#stopped || this.#grown() <= 0) return;
    const { referringBytes, deadBytes, doubledBytes } = this.#balance;
    const enoughBytes = entryBytesPerDataByte * (referringBytes ?? footprint.snapshotBytes);
    const gainedBytes = Math.max(deadBytes, doubledBytes, referringBytes ? this.#entryBytes : 0);
    if (gainedBytes >= Math.max(largeBytesMax, enoughBytes)) this.#begin(applied);
  }

  /**
   * Drops entries that were kept for members that have since caught up or stopped. On a full disk
   * they are dropped immediately.
   */
  #release(applied: AppliedLog, isFull: boolean): void {
    if (!this.#hold.isActive || this.#busy || this.#stopped) return;
    const { storage } = this.#options;
    const wanted = this.#dispensable(storage.log.snapshot()?.index ?? 0);
    const limit = this.#limit(wanted, isFull ? undefined : applied);
    if (limit >= wanted) void this.#run(() => this.#compact(Math.max(0, wanted)));
  }

  /**
   * Stops taking snapshots. A snapshot in progress may still complete; if it fails, the error is
   * ignored.
   */
  stop(): void {
    this.#stopped = true;
    this.#cancelWait?.();
    this.#rewrite?.reject(stoppedError());
  }

  /**
   * Whether the disk may hold data that is no longer allowed in this region: in the log, or in a
   * snapshot from before the restriction.
   */
  get holdsResidue(): boolean {
    const { witness } = this.#options;
    const residueIndex = witness ? this.leaderResidueIndex : this.#tree().residueIndex;
    if (residueIndex === 0) return false;
    const { log, storedFrom } = this.#options.storage;
    return storedFrom <= residueIndex || (log.snapshot()?.index ?? 0) < residueIndex;
  }

  /**
   * Removes data that is no longer allowed in this region: takes a snapshot without it, or drops
   * everything before the existing snapshot. Later entries go too if they share its record.
   */
  #purge(applied: AppliedLog): void {
    const { storage } = this.#options;
    const { residueIndex, appliedIndex } = this.#tree();
    const first = storage.log.firstIndex();
    const saved = storage.log.snapshot()?.index ?? 0;
    if (saved >= Math.max(first, residueIndex)) {
      void this.#run(() => this.#compact(first <= residueIndex ? residueIndex : saved));
    } else if (appliedIndex > saved) this.#begin(applied);
  }

  /** Like `#purge`. A witness waits until the full members have the entries, up to `safeIndex`. */
  #purgeWitness(applied: AppliedLog, safeIndex: number): void {
    if (!this.holdsResidue) return;
    const { storage } = this.#options;
    const first = storage.log.firstIndex();
    const saved = storage.log.snapshot()?.index ?? 0;
    if (saved >= first) return void this.#run(() => this.#compact(saved));
    const index = first <= this.leaderResidueIndex ? this.leaderResidueIndex : safeIndex;
    if (index < first || index > safeIndex || !this.#isStored(applied, index)) return;
    const configuration = applied.configurationAt(index);
    if (configuration !== undefined) void this.#run(() => this.#forget(index, configuration));
  }

  /**
   * Starts a compaction or a snapshot if that would free disk space. Returns true if it started
   * one.
   */
  #reclaim(applied: AppliedLog): boolean {
    const { storage } = this.#options;
    const wanted = this.#dispensable(storage.log.snapshot()?.index ?? 0);
    const limit = this.#limit(wanted, applied);
    const deletedBytes = this.#savedBytes - this.#tree().footprint.snapshotBytes;
    const freedBytes = Math.max(this.#entryBytes + deletedBytes, this.#balance.deadBytes);
    if (limit >= storage.log.firstIndex()) void this.#run(() => this.#compact(limit));
    else if (freedBytes >= this.#reclaimedBytes() && this.#grown() > 0) this.#begin(applied);
    return this.#busy;
  }

  /** The minimum space that a snapshot must free to be worth taking early. */
  #reclaimedBytes(): number {
    return Math.max(reclaimedBytesMin, (1 + this.#fileBytes()) * reclaimedShares[this.disk]);
  }

  /** The size that the file of a snapshot would have. */
  #fileBytes(): number {
    return this.#balance.referringBytes ?? this.#tree().footprint.snapshotBytes;
  }

  /** Number of entries applied since the newest snapshot. */
  #grown(): number {
    const { storage } = this.#options;
    return this.#tree().appliedIndex - (storage.log.snapshot()?.index ?? 0);
  }

  /** The data that a snapshot would write. It only refers to the values that are in files. */
  #writtenBytes(): number {
    return this.#balance.referringBytes ?? this.#tree().dataBytes;
  }

  /** The steps of a replay: a change is one, and so is an entry that changes nothing. */
  #replayed(): number {
    return Math.max(this.#grown(), this.#changes);
  }

  /** The entries or changes since the newest snapshot, as a share of those that trigger one. */
  #progress(): number {
    return Math.max(this.#grown() / this.#options.snapshotEntries, this.#changes / changesMax);
  }

  /** Whether a start would spend a noticeable part of its time on the log. */
  #isLong(): boolean {
    if (this.#options.witness || this.#isFull) return false;
    const logBytes = this.#entryBytes + (paidBytes * this.#replayed()) / changesMax;
    return logBytes >= Math.max(entryBytesMax, this.#fileBytes() * stopShare);
  }

  /**
   * Whether enough was written to pay for writing all data again. Entries that only add data pay
   * little: a restart would read as much from the new snapshot as from the old one and the log.
   */
  #isPaid(): boolean {
    const { footprint } = this.#tree();
    const obsoleteBytes = Math.max(
      0,
      this.#savedBytes + this.#entryBytes - footprint.snapshotBytes,
    );
    return obsoleteBytes + paidBytes * this.#progress() >= this.#writtenBytes();
  }

  /** Whether a snapshot of a tree with few nodes is due. */
  #isDue(): boolean {
    if (this.#progress() >= 1 && this.#isPaid()) return true;
    const enoughBytes = this.#tree().dataBytes * entryBytesPerDataByte;
    const largeBytes = this.#options.storage.largeBytes - this.#largeBytesBefore;
    const smallBytes = this.#entryBytes - largeBytes;
    if (smallBytes >= Math.max(entryBytesMax, enoughBytes)) return true;
    return this.#entryBytes >= Math.max(largeBytesMax, enoughBytes);
  }

  #begin(applied: AppliedLog): void {
    const { appliedIndex } = this.#tree();
    if (this.#options.clock.nowMs() < this.#pausedUntilMs) return;
    if (!this.#isStored(applied, appliedIndex)) return;
    const configuration = applied.configurationAt(appliedIndex);
    if (configuration !== undefined) void this.#run(() => this.#take(applied, configuration));
  }

  /**
   * A witness has no tree to take the place of its log. It gives up only the entries that every
   * full member has, and must be able to read the others.
   */
  #beginRewrite(rewrite: Rewrite, applied: AppliedLog, safeIndex: number): void {
    const { storage, witness } = this.#options;
    const { appliedIndex } = this.#tree();
    const index = witness ? Math.min(safeIndex, appliedIndex) : appliedIndex;
    const former = storage.log.snapshot();
    const configuration = applied.configurationAt(index);
    const term = storage.log.term(index) ?? 0;
    const isNew = index > 0 && index >= (former?.index ?? 0) && this.#isStored(applied, index);
    let work: () => Promise<void>;
    if (witness || (index === 0 && former === undefined)) {
      const mark = isNew && configuration ? { index, term, configuration } : former;
      work = () => storage.rewrite(mark && { mark, records: noRecords() });
    } else if (isNew && configuration !== undefined) {
      work = () => this.#save(configuration, (snapshot) => storage.rewrite(snapshot));
    } else return;
    void this.#run(async () => {
      try {
        await work();
        rewrite.resolve();
      } catch (error) {
        rewrite.reject(error);
        if (!isViewLost(error) && !isRetryable(error)) throw error;
      } finally {
        this.#rewrite = undefined;
      }
    });
  }

  /** Schedules another check, since nothing else triggers one while there are no writes. */
  #awaitQuiet(applied: AppliedLog): void {
    if (this.#cancelWait !== undefined) return;
    const { appliedIndex } = this.#tree();
    const changes = this.#changes;
    const { clock } = this.#options;
    this.#cancelWait = clock.after(quiet.ms, () => {
      this.#cancelWait = undefined;
      if (this.#busy || this.#stopped || !this.#isDue()) return;
      const arrived = Math.max(this.#tree().appliedIndex - appliedIndex, this.#changes - changes);
      if (arrived > quiet.changesMax) this.#awaitQuiet(applied);
      else this.#begin(applied);
    });
  }

  /**
   * Whether an entry is durable. A snapshot must end with a durable entry: a follower may apply an
   * entry while storage still holds a superseded entry from another term at that index.
   */
  #isStored(applied: AppliedLog, index: number): boolean {
    const stored = this.#options.storage.log.term(index);
    return stored !== undefined && stored === applied.termAt(index);
  }

  async #take(applied: AppliedLog, configuration: Configuration): Promise<void> {
    const { storage, clock, log } = this.#options;
    const startedAtMs = clock.nowMs();
    const { appliedIndex: index } = this.#tree();
    await this.#save(configuration, (fresh) =>
      storage.saveSnapshot(fresh.mark, fresh.records, fresh.values),
    );
    const limit = this.#limit(this.#dispensable(index), applied);
    invariant(limit <= index, "the log keeps the entries after its snapshot");
    await this.#compact(Math.max(0, limit, this.#tree().residueIndex));
    log.info({ index, ms: Math.round(clock.nowMs() - startedAtMs) }, "snapshot taken");
  }

  /** Passes a snapshot of the tree to `store`. The last applied entry must be durable. */
  async #save(
    configuration: Configuration,
    store: (snapshot: FreshSnapshot) => Promise<void>,
  ): Promise<void> {
    const { storage, clock } = this.#options;
    const snapshot = this.#tree().snapshot();
    const settle = this.#balance.begin();
    const erases = (storage.log.snapshot()?.index ?? 0) < this.#tree().residueIndex;
    const values = storage.values.list({ erases });
    const entryBytes = this.#entryBytes;
    const changes = this.#changes;
    const { snapshotBytes } = this.#tree().footprint;
    const { largeBytes } = storage;
    this.#hold.mark(snapshot.index);
    const { index } = snapshot;
    const term = storage.log.term(index);
    invariant(term !== undefined, "a snapshot ends with a durable entry");
    try {
      const mark = { index, term, configuration: withValueFiles(configuration) };
      const records = recordsOf(snapshot, values, clock, () => this.#stopIndex > 0);
      await store({ mark, records, values });
    } finally {
      snapshot.release();
    }
    settle();
    this.#entryBytes -= entryBytes;
    this.#changes = Math.max(0, this.#changes - changes);
    this.#largeBytesBefore = largeBytes;
    this.#savedBytes = snapshotBytes;
  }

  /**
   * Returns the index up to which the log before a snapshot can be dropped without affecting
   * slightly lagging members.
   */
  #dispensable(snapshotIndex: number): number {
    if (this.#isFull) return snapshotIndex;
    const { storedBytes } = this.#tree().footprint;
    const forValues = Math.min(storedBytes * keptForValues.share, keptForValues.bytesMax);
    const usualBytes = Math.max(keptBytesMin, forValues, this.#writtenBytes());
    const bytes = Math.min(usualBytes, this.#reclaimedBytes());
    return Math.max(snapshotIndex - this.#options.keptEntries, this.#hold.followedBy(bytes));
  }

  /** Returns how far the log may be compacted, given the desired `index`. */
  #limit(index: number, applied: AppliedLog | undefined): number {
    const firstIndex = this.#options.storage.log.firstIndex();
    const needed = (this.#isFull ? undefined : applied)?.catchingUp() ?? new Map<NodeId, number>();
    const { dataBytes, versions } = this.#tree();
    return this.#hold.limit(index, firstIndex, needed, dataBytes + versions.total.bytes);
  }

  /**
   * Compacts a witness's log. The mark records the new start of the log and the configuration at
   * that index, so configuration entries can be dropped too.
   */
  async #forget(index: number, configuration: Configuration): Promise<void> {
    const { storage } = this.#options;
    const term = storage.log.term(index);
    if (term === undefined) return;
    await storage.saveSnapshot({ index, term, configuration }, noRecords());
    await this.#compact(index);
  }

  #compact(index: number): Promise<void> {
    return this.#options.storage.compact(index, this.holdsResidue);
  }

  async #run(work: () => Promise<void>): Promise<void> {
    invariant(!this.#busy, "one snapshot or compaction runs at a time");
    this.#busy = true;
    try {
      await work();
    } catch (error) {
      if (isViewLost(error)) {
        // Too much changed while the snapshot was being read. The log keeps growing until the next
        // attempt succeeds.
        this.#options.log.warn({}, "snapshot aborted: it was written too slowly");
      } else if (isRetryable(error)) {
        this.#pausedUntilMs = this.#options.clock.nowMs() + fullPauseMs;
        const why = error.code === "FULL" ? "the disk is nearly full" : "a value cannot be moved";
        this.#options.log.warn({ error: error.message }, `snapshot aborted: ${why}`);
      } else if (!this.#stopped) this.#onFailure(error);
    } finally {
      this.#busy = false;
    }
  }
}

function isRetryable(error: unknown): error is StorageError {
  return error instanceof StorageError && error.retryable;
}

function stoppedError(): Error {
  return new Error("the member is stopping");
}

function isViewLost(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  // The leader's snapshot has replaced the tree, and its values are gone.
  if (error instanceof StorageError && error.code === "NO_SNAPSHOT") return true;
  return error instanceof ViewLostError || isViewLost(error.cause);
}

/** Encodes a snapshot in slices, with a pause after each unless `isHurried`. */
export async function* recordsOf(
  snapshot: ReturnType<Tree["snapshot"]>,
  list: ValueList,
  clock: Clock,
  isHurried: () => boolean,
): AsyncGenerator<PackedRecords> {
  const encoder = new SnapshotEncoder(list);
  for (;;) {
    const startedMs = clock.nowMs();
    if (!snapshot.pour(encoder)) break;
    const tookMs = clock.nowMs() - startedMs;
    yield encoder.take();
    await restAfter(clock, isHurried() ? 0 : tookMs);
  }
}

/** Yields nothing, since a witness's snapshot has no records. */
export async function* noRecords(): AsyncGenerator<readonly Uint8Array[]> {}
