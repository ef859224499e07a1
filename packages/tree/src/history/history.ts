import { sizeOfValue } from "./archived-value.ts";
import { heldBytesOf } from "../nodes/stored-value.ts";
import type { Change, Position, Transaction } from "../change.ts";
import { HistoryMarks } from "./history-marks.ts";
import { KeptTransactions } from "./kept-transactions.ts";
import type { PageArchive } from "./page-archive.ts";
import type { HistoryEntry, HistoryPart, Originals, PageSummary } from "./transaction-page.ts";

/** A batch of the transactions after a position, or the reason the history cannot return them. */
export type HistoryRead =
  | {
      readonly outcome: "continue";
      /** The first transactions, as many as can be read quickly. May be empty. */
      readonly transactions: readonly HistoryEntry[];
      /** Sequence number at which the next batch starts, or undefined at the end. */
      readonly next: number | undefined;
      /**
       * The last positions of the transactions that were skipped because they affect other paths.
       */
      readonly passed: readonly Position[];
    }
  | { readonly outcome: "compacted" | "forked" };

/** The transaction that last changed a path in an eventual zone, or an implicitly created node. */
export interface LastMerge extends Pick<Transaction, "origin" | "incarnation" | "index"> {
  /**
   * Whether a client wrote the path. False if the change was a side effect of a write to another
   * path.
   */
  readonly isWritten: boolean;
}

/** Number of dropped transactions between sweeps for outdated marks. */
const marksDroppedEvery = 1_024;
/**
 * Maximum number of paths whose last merge is tracked. Beyond this, the oldest archived pages are
 * dropped.
 */
const mergedPathsMax = 32_768;

/** Bytes that a history may exceed its memory limit by while it is extended. */
const extensionBytesMax = 64 * 1024 * 1024;

/** Limits on the history kept in memory for resuming consumers. */
export interface HistoryLimits {
  readonly historyTransactionsMax: number;
  readonly historyBytesMax: number;
}

/**
 * The recent transactions in the order in which they were applied. The history is bounded: the
 * oldest transactions are dropped, or move to an archive, which itself has limited space. There are
 * two ways to resume: by local index, for consumers of this cluster, and by a vector of positions,
 * which any mirror of the same data can serve.
 */
export class History {
  readonly #limits: HistoryLimits;
  readonly #kept: KeptTransactions;
  readonly #marks = new HistoryMarks();
  readonly #archive: PageArchive | undefined;
  /** The last retained change to each path in eventual zones, newest last. */
  readonly #lastMerged = new Map<string, LastMerge & { readonly place: number }>();
  /** Bytes of the transactions in memory. */
  #bytes = 0;
  #isExtended = false;
  /** Bytes by which the memory limit may currently be exceeded. */
  #extensionBytes = 0;
  #localFloor = 0;
  #emptyUpTo = 0;
  /** The index of the last reset or purge. */
  #versionedFloor = 0;
  /**
   * The oldest resumable position of each cluster. Transactions up to that position may have been
   * dropped.
   */
  readonly #floors = new Map<string, Floor>();
  /** Clusters whose snapshot has been only partly received. */
  readonly #interrupted = new Set<string>();
  /** The number of snapshots of other clusters that this process has seen completed. */
  copyCount = 0;

  constructor(limits: HistoryLimits, archive?: PageArchive) {
    this.#limits = limits;
    this.#archive = archive;
    this.#kept = new KeptTransactions(limits.historyTransactionsMax, archive);
  }

  add(index: number, transaction: Transaction, originals?: Originals): void {
    const kept = this.#kept;
    const size = sizeOf(transaction);
    const { origin, incarnation } = transaction;
    this.#marks.add(origin, incarnation, transaction.index, kept.end);
    for (const change of transaction.changes) {
      if (isMerged(change)) this.#noteMerge(change, transaction, kept.end);
    }
    kept.add(transaction, index, size, originals);
    this.#bytes += size;
    // An extension shrinks gradually, because an archive loses pages that come in a burst.
    if (!this.#isExtended) this.#extensionBytes = Math.max(0, this.#extensionBytes - size);
    this.#trim();
  }

  /** See `Tree.extendHistory`. */
  extend(isExtended: boolean): void {
    if (isExtended === this.#isExtended) return;
    this.#isExtended = isExtended;
    const usedBytes = this.#archive === undefined ? 0 : this.#bytes - this.#limits.historyBytesMax;
    this.#extensionBytes = isExtended ? extensionBytesMax : Math.max(0, usedBytes);
    this.#trim();
  }

  #trim(): void {
    const bytesMax = this.#limits.historyBytesMax + this.#extensionBytes;
    const countMax = this.#extensionBytes > 0 ? Infinity : this.#limits.historyTransactionsMax;
    while (this.#kept.heldCount > countMax || this.#bytes > bytesMax) {
      if (this.#archive !== undefined) this.#archiveFirst();
      else this.#dropFirst();
    }
  }

  #noteMerge({ path, stamp }: Change, transaction: Transaction, place: number): void {
    const { origin, incarnation, index } = transaction;
    this.#lastMerged.delete(path);
    const isWritten = stamp !== undefined;
    this.#lastMerged.set(path, { origin, incarnation, index, isWritten, place });
  }

  /** Advances the start of a cluster's history to this position, unless it already starts later. */
  raise({ cluster, incarnation, index }: Position): void {
    this.#raise(cluster, incarnation, index);
  }

  #raise(cluster: string, incarnation: number, index: number): void {
    const floor = this.#floors.get(cluster);
    if (floor === undefined) {
      this.#floors.set(cluster, { incarnation, index });
    } else if (floor.incarnation < incarnation) {
      floor.incarnation = incarnation;
      floor.index = index;
    } else if (floor.incarnation === incarnation && floor.index < index) {
      floor.index = index;
    }
  }

  /** Starts a cluster's history after this position, unless it has already started. */
  begin(position: Position): void {
    if (!this.#floors.has(position.cluster)) this.raise(position);
  }

  /**
   * Records that part of a cluster's snapshot was applied. Until `resume` is called, no consumer
   * can resume from any position of that cluster, since some later changes may be in that part.
   */
  interrupt(cluster: string): void {
    this.#interrupted.add(cluster);
  }

  /**
   * Whether a cluster's snapshot has been only partly received, so that `resume` has not been
   * called yet.
   */
  isInterrupted(cluster: string): boolean {
    return this.#interrupted.has(cluster);
  }

  /** Records that a cluster's snapshot is complete. Its history continues after this position. */
  resume(position: Position): void {
    this.#interrupted.delete(position.cluster);
    this.copyCount += 1;
    this.raise(position);
  }

  /** Discards everything. The history then begins after `index` and after `positions`. */
  reset(index: number, positions: Iterable<Position>): void {
    this.#archive?.clear();
    this.#kept.clear();
    this.#emptyUpTo = 0;
    this.#marks.clear();
    this.#lastMerged.clear();
    this.#bytes = 0;
    this.#localFloor = this.#versionedFloor = index;
    this.#floors.clear();
    this.#interrupted.clear();
    for (const position of positions) this.raise(position);
  }

  /** Removes the changes of some paths. The archive cannot be edited, so all of it is dropped. */
  purge(isAway: (path: string) => boolean): void {
    const kept = this.#kept;
    for (let page = kept.dropArchived(true); page; page = kept.dropArchived(true)) {
      this.#begunAfter(page);
    }
    const entries: HistoryEntry[] = [];
    for (let part = kept.read(0); part?.entries[0]; part = kept.read(part.next)) {
      entries.push(...part.entries);
    }
    const floors = [...this.#floors].map(([cluster, floor]) => ({ cluster, ...floor }));
    const interrupted = [...this.#interrupted];
    this.reset(this.#localFloor, floors);
    this.#versionedFloor = entries.at(-1)?.index ?? this.#localFloor;
    for (const cluster of interrupted) this.interrupt(cluster);
    const stays = ({ path }: Change): boolean => !isAway(path);
    for (const { index, transaction } of entries) {
      const changes = transaction.changes.filter(stays);
      const replaced = transaction.replaced?.filter(stays);
      if (changes.length === 0 && transaction.changes.length > 0) continue;
      this.add(index, { ...transaction, changes, ...(replaced && { replaced }) });
    }
  }

  /**
   * Returns the retained transaction that last changed a path in an eventual zone, or an implicitly
   * created node in any zone. Returns undefined if none is retained.
   */
  lastMerged(path: string): LastMerge | undefined {
    const last = this.#lastMerged.get(path);
    return last !== undefined && last.place >= this.#kept.first ? last : undefined;
  }

  /** Whether all transactions applied after a local index are retained. */
  reaches(index: number): boolean {
    this.#dropLost();
    return index >= this.#localFloor;
  }

  /**
   * Returns the transactions applied after a local index. Transactions that share an index are
   * always returned together.
   */
  since(index: number): HistoryRead {
    while (this.reaches(index)) {
      const part = wholePart(this.#kept, this.#kept.after(index));
      // A page was lost, which raised the floor.
      if (part === undefined) continue;
      const transactions = part.entries.filter((entry) => entry.index > index);
      return { outcome: "continue", transactions, next: this.#unlessEnd(part.next), passed: [] };
    }
    return { outcome: "compacted" };
  }

  /** Records that no transaction precedes the history, as when a cluster is founded. */
  markFirst(): void {
    this.#emptyUpTo = this.#localFloor;
  }

  /** Lowest index after which `partAt` has all transactions. */
  get floor(): number {
    this.#dropLost();
    return this.#localFloor === this.#emptyUpTo ? 0 : this.#localFloor;
  }

  /** Whether the transactions after an index still have the values that they replaced. */
  hasVersionsAfter(index: number): boolean {
    return index >= this.#kept.encodedIndex && index >= this.#versionedFloor;
  }

  /** See `ValueReader.since`. The part ends at `end`, or earlier. */
  partAt(path: string, index: number, end: number): HistoryPart | undefined {
    const kept = this.#kept;
    while (index >= this.floor) {
      const part = wholePart(kept, kept.seek(kept.after(index), path, new Map()));
      // A page was lost, which raised the floor.
      if (part === undefined || index < this.floor) continue;
      const entries = part.entries.filter((entry) => entry.index > index && entry.index <= end);
      const last = part.next < kept.end ? Math.max(part.entries.at(-1)?.index ?? 0, index) : end;
      return { entries, through: Math.min(last, end) };
    }
    return undefined;
  }

  /**
   * Checks whether every cluster's later transactions are retained and, if not, reports why a
   * reader cannot resume.
   */
  outcomeAt(positions: ReadonlyMap<string, Position>): HistoryRead["outcome"] {
    this.#dropLost();
    for (const { cluster, incarnation, index } of positions.values()) {
      if (index === Infinity) continue;
      const floor = this.#floors.get(cluster);
      if (floor !== undefined && floor.incarnation > incarnation) return "forked";
      const isKept =
        floor === undefined ? index === 0 : floor.incarnation < incarnation || index >= floor.index;
      if (!isKept || this.#interrupted.has(cluster)) return "compacted";
    }
    return "continue";
  }

  /**
   * Returns each cluster's transactions after its position, and all retained transactions of
   * clusters without a position. A reader cannot resume from a position in a cluster that this
   * history does not know. A position with index Infinity excludes its cluster.
   *
   * `from` is the `next` of the previous part. Transactions that change nothing at or below `path`
   * may be skipped.
   */
  after(positions: ReadonlyMap<string, Position>, from = 0, path = "/"): HistoryRead {
    for (;;) {
      const outcome = this.outcomeAt(positions);
      if (outcome !== "continue") return { outcome };
      const ends = new Map<string, Position>();
      const start = Math.max(from, this.#startOf(positions));
      const part = this.#kept.read(this.#kept.seek(start, path, ends));
      if (part === undefined) continue;
      const isNew = (at: Position): boolean => !isSeen(positions.get(at.cluster), at);
      const passed = [...ends.values()].filter(isNew);
      const transactions = part.entries.filter(({ transaction }) => {
        return !isSeen(positions.get(transaction.origin), transaction);
      });
      return { outcome, transactions, next: this.#unlessEnd(part.next), passed };
    }
  }

  #unlessEnd(place: number): number | undefined {
    return place < this.#kept.end ? place : undefined;
  }

  /**
   * Returns a sequence number before which these positions already cover every retained
   * transaction.
   */
  #startOf(positions: ReadonlyMap<string, Position>): number {
    let start = Infinity;
    for (const cluster of this.#marks.clusters()) {
      const position = positions.get(cluster);
      if (position === undefined) return this.#kept.first;
      const { incarnation, index } = position;
      start = Math.min(start, this.#marks.before(cluster, incarnation, index));
    }
    return start;
  }

  #dropFirst(): void {
    const place = this.#kept.first;
    const dropped = this.#kept.drop();
    if (dropped === undefined) return;
    const { origin, incarnation, index, localIndex, bytes } = dropped;
    this.#localFloor = localIndex;
    this.#bytes -= bytes;
    this.#raise(origin, incarnation, index);
    if (place % marksDroppedEvery === 0) this.#forgetBefore(place);
  }

  #archiveFirst(): void {
    this.#bytes -= this.#kept.archive()?.bytes ?? 0;
    this.#dropLost();
    while (this.#lastMerged.size > mergedPathsMax) {
      const dropped = this.#kept.dropArchived(true);
      if (dropped === undefined) break;
      this.#begunAfter(dropped);
      this.#forgetBefore(this.#kept.first);
    }
  }

  /** Removes the pages that the archive has lost. */
  #dropLost(): void {
    if (this.#archive === undefined) return;
    let lost = this.#kept.dropArchived(false);
    if (lost === undefined) return;
    for (; lost !== undefined; lost = this.#kept.dropArchived(false)) this.#begunAfter(lost);
    this.#forgetBefore(this.#kept.first);
  }

  #begunAfter({ lastIndex, ends }: PageSummary): void {
    this.#localFloor = lastIndex;
    for (const { cluster, incarnation, index } of ends) this.#raise(cluster, incarnation, index);
  }

  #forgetBefore(place: number): void {
    this.#marks.drop(place);
    for (const [path, last] of this.#lastMerged) {
      if (last.place >= place) break;
      this.#lastMerged.delete(path);
    }
  }
}

/** Reads a part without splitting transactions that share a local index. */
function wholePart(kept: KeptTransactions, from: number): ReturnType<KeptTransactions["read"]> {
  let part = kept.read(from);
  while (part !== undefined && part.next < kept.end) {
    const { entries, next } = part;
    if (entries.at(-1)?.index !== kept.localIndex(next)) return part;
    const more = kept.read(next);
    part = more && { entries: [...entries, ...more.entries], next: more.next };
  }
  return part;
}

/** The position after which the history of a cluster begins. */
interface Floor {
  incarnation: number;
  index: number;
}

function isSeen(
  position: Position | undefined,
  { incarnation, index }: Pick<Position, "incarnation" | "index">,
): boolean {
  if (position === undefined) return false;
  if (position.incarnation !== incarnation) return position.incarnation > incarnation;
  return position.index >= index;
}

/** Whether a change is in an eventual zone or affects an implicitly created node. */
export function isMerged({ kind, stat, stamp }: Change): boolean {
  return stamp !== undefined || (kind === "deleted" ? stat.mzxid : stat.czxid) === 0;
}

/** Approximate size of an encoded transaction, in bytes. */
export function sizeOf({ changes, replaced }: Transaction): number {
  let bytes = 96;
  for (let at = 0; at < changes.length; at += 1) {
    const change = changes[at] as Change;
    const { path, stored, merged, acl } = change;
    bytes += (isMerged(change) ? 480 : 160) + path.length + (stored ? 0 : change.data.byteLength);
    if (merged !== undefined) bytes += sizeOfValue(merged);
    if (acl !== undefined) for (const { id } of acl) bytes += 64 + id.length;
  }
  for (let at = 0; replaced !== undefined && at < replaced.length; at += 1) {
    const before = replaced[at] as Change;
    bytes += 160 + before.path.length + heldBytesOf(before);
  }
  return bytes;
}
