import type {
  Configuration,
  Entry,
  HardState,
  Log,
  NodeId,
  SnapshotMark,
} from "@meridian/consensus";
import type { EarlierPages } from "./earlier/earlier-pages.ts";
import type { PackedRecords } from "./log/packed-records.ts";
import type { Pages } from "./pages/pages.ts";
import type { ValueList, Values } from "./values/values.ts";

/** The identity of the member that owns a directory. It is fixed when the member is created. */
export interface Identity {
  readonly cluster: string;
  readonly node: string;
  readonly incarnation: number;
}

/** A configuration forced by an operator, which overrides everything in the log up to `index`. */
interface ForcedConfiguration {
  readonly index: number;
  readonly configuration: Configuration;
}

/** The contents of the member file, other than the term and vote. */
export interface MemberRecord {
  /**
   * A random identifier generated when the member is created. A member that reuses the name on a
   * wiped disk gets a different one.
   */
  readonly birth: string;
  /**
   * Whether the other members know this member, so that it may participate. False for a new member.
   * See `admit`.
   */
  readonly admitted: boolean;
  /**
   * Whether the storage was rebuilt, so that entries this member acknowledged are still missing.
   * See `recovered`.
   */
  readonly recovering: boolean;
  /** The forced configuration, until it is committed in the log. See `settleForced`. */
  readonly forced: ForcedConfiguration | undefined;
  /**
   * Set if the data is a stale copy that lacks the member's later votes or acknowledgements. See
   * `markStale`.
   */
  readonly isStale?: true | undefined;
  /** The index at which the member's state differed from the majority's, until it has recovered. */
  readonly divergedIndex?: number | undefined;
  /** Whether the state differs from another member's, and may be the right one. */
  readonly isDisputed?: boolean | undefined;
  /** The longest promise not to vote that the member may still owe. See `recordPromise`. */
  readonly promiseMs?: number | undefined;
  /** The finite bounds of the cluster's smallest member, if that is another one. */
  readonly smallestMemory?: Readonly<Record<string, number>> | undefined;
  /** Set if the cluster had committed entries when it admitted this member. */
  readonly isJoiner?: true | undefined;
}

/** A member's free disk space. */
export interface Space {
  /** Bytes that may still be written. */
  readonly roomBytes: number;
  /** The part of `roomBytes` that is reserved for deletes that free space. */
  readonly reserveBytes: number;
}

/**
 * The result of comparing a member's birth with the recorded one: none was recorded, it matches, or
 * it differs.
 */
export type Acquaintance = "new" | "same" | "other";

/** One durable write. */
export interface Write {
  readonly hardState: HardState | undefined;
  /** Entries to append. They replace any stored entries at or after the first entry's index. */
  readonly entries: readonly Entry[];
  /**
   * If set, adopts the staged snapshot with this mark and clears the log, which resumes after the
   * snapshot. This happens atomically, before `entries` are appended. A witness has no staged
   * snapshot and needs only the mark.
   */
  readonly reset: SnapshotMark | undefined;
}

/**
 * The durable data of one member: its hard state, log and newest snapshot. The caller issues one
 * write at a time, and each resolves once it has been fsynced. If a write rejects, its outcome is
 * unknown, so the process must restart.
 */
export interface Storage {
  readonly identity: Identity;
  /** The member file's content, as last written. */
  readonly member: MemberRecord;
  /**
   * The births of the other members that have met this one, keyed by name. The map is not a copy.
   */
  readonly acquaintances: ReadonlyMap<NodeId, string>;
  /** The IDs of the encryption keys, with the current one first; empty without encryption. */
  readonly keys: readonly string[];
  /** The durable log, read synchronously. */
  readonly log: Log;
  /**
   * Bytes of large entries written since the storage was opened. They are stored in separate files.
   */
  readonly largeBytes: number;
  /** The first index on the disk. A compacted entry stays while later ones share its record. */
  readonly storedFrom: number;
  /**
   * Space for optional pages, available until the storage is closed; undefined if there is none.
   */
  readonly pages: Pages | undefined;
  /** The old revisions that an earlier format has beside its snapshot, for a migration. */
  readonly earlierPages: EarlierPages;
  readonly values: Values;
  /**
   * The first damage that a read or `verify` has found since the last `rewrite`, or undefined if
   * there is none. The member could not restart from these files.
   */
  readonly damage: string | undefined;
  /**
   * Returns the remaining space, or undefined if it is not monitored. Unfinished snapshots count as
   * free, because they replace the current one.
   */
  space(): Space | undefined;
  /** The hard state as last written; term 0 for a new member. */
  hardState(): HardState;
  /**
   * Writes durably.
   * @throws {StorageError} FULL (retryable) if too little space is left for entries; votes are
   * still recorded. Any other error makes the storage unusable, and all later calls fail with it.
   */
  write(write: Write): Promise<void>;
  /**
   * Stores a snapshot of the member's own state, makes it the current one and deletes older ones.
   * `mark.index` must not exceed `log.lastIndex()`. The log is unchanged; see `compact`. If
   * `records` throws or the disk is full, nothing changes. `values` must be complete when the
   * records end. Older values that it lacks are deleted.
   */
  saveSnapshot(mark: SnapshotMark, records: SnapshotRecords, values?: ValueList): Promise<void>;
  /**
   * Stages a snapshot from the leader alongside the current one, until `write({ reset })` adopts
   * it. The last two staged snapshots are kept, so that a late one does not displace a newer one.
   */
  stageSnapshot(mark: SnapshotMark, records: SnapshotRecords, values?: ValueList): Promise<void>;
  /**
   * Reads the records of the current snapshot, checked against its digest, in batches of about 256
   * KiB.
   * @throws {StorageError} CORRUPT, NO_SNAPSHOT.
   */
  readSnapshot(): AsyncIterable<PackedRecords>;
  /**
   * Keeps the current snapshot's records readable, even once it is replaced.
   * @throws {StorageError} NO_SNAPSHOT.
   */
  openSnapshot(): OpenSnapshot;
  /**
   * Drops entries up to and including `index`, but not beyond the current snapshot. A witness has
   * no such limit. With `erases`, the files of large entries keep no byte of them either.
   * @throws {StorageError} with `erases`, a retryable error if the later entries cannot be copied.
   */
  compact(index: number, erases?: boolean): Promise<void>;
  /**
   * Reads everything back from the disk and checks it, in steps that the caller paces. Each step
   * yields the number of bytes that it read. The first finding becomes `damage` and ends the pass.
   * @throws {StorageError} IO if a file cannot be checked. The storage stays usable.
   */
  verify(): AsyncGenerator<number, void>;
  /**
   * Writes every file anew, under the current key, and deletes the old ones. This ends `damage`.
   * Files of values that have the current key stay.
   * `snapshot` replaces the current snapshot, even at the same index. Of the entries that the
   * snapshot covers, only those in memory are kept. A crash leaves the old or the new data.
   * @throws {StorageError} a retryable error if the disk is full, or if an entry after the snapshot
   * is neither in memory nor intact. The storage then stays usable.
   */
  rewrite(snapshot: FreshSnapshot | undefined): Promise<void>;
  /**
   * Records that the other members know this member. Like the next five methods, it resolves once
   * the change is durable.
   */
  admit(as?: Pick<MemberRecord, "isJoiner">): Promise<void>;
  /**
   * Records that the member again holds everything that it may have acknowledged. Deletes the data
   * that a rebuild set aside.
   */
  recovered(): Promise<void>;
  /** Records that the forced configuration is in the log and committed. */
  settleForced(): Promise<void>;
  /** Records that the data is a stale copy. The member must not rejoin with this data. */
  markStale(): Promise<void>;
  /** Records what a comparison with the other members has found. */
  recordFinding(finding: Pick<MemberRecord, "divergedIndex" | "isDisputed">): Promise<void>;
  /** Records for how long the member must not vote after its next start. Works on a full disk. */
  recordPromise(promiseMs: number): Promise<void>;
  /** Stores `MemberRecord.smallestMemory`. */
  recordSmallestMemory(bounds: MemberRecord["smallestMemory"]): Promise<void>;
  /**
   * Records another member's birth, unless one is already recorded.
   * @throws {StorageError} FULL if the limit on recorded births is reached.
   */
  acquaint(node: NodeId, birth: string): Promise<Acquaintance>;
  close(): Promise<void>;
}

/** Snapshot records in order, in batches of up to about 256 KiB. */
export type SnapshotRecords = AsyncIterable<readonly Uint8Array[] | PackedRecords>;

/** A snapshot that is made from a member's memory. */
export interface FreshSnapshot {
  readonly mark: SnapshotMark;
  readonly records: SnapshotRecords;
  readonly values?: ValueList | undefined;
}

/** See `Storage.openSnapshot`. */
export interface OpenSnapshot {
  /** Like `Storage.readSnapshot`. Each call begins with the first record. */
  read(): AsyncIterable<PackedRecords>;
  close(): void;
}
