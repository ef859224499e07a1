import { type Entry, invariant, type Log, type SnapshotMark } from "@meridian/consensus";
import { EntryCache } from "./entry-cache.ts";
import { recordKey } from "../keys.ts";
import type { Table, TableOperation } from "../medium.ts";
import { fileOf, type LargeData, type LargeWrite } from "./large-data.ts";
import { type PackedRecord, packEntries, unpackRecord } from "./record.ts";
import { RecordIndex } from "./record-index.ts";
import { emptyExtent, endingAt, type LogExtent } from "../state.ts";
import { isDamage, StorageError } from "../storage-error.ts";
import { TermRuns } from "./term-runs.ts";

/** A prepared change to the log. It is applied in memory once it is durable. */
export interface LogChange {
  readonly operations: readonly TableOperation[];
  /** Extent of the log after the change. */
  readonly extent: LogExtent;
  readonly reset: boolean;
  /** First index of the replaced entries. */
  readonly truncateFrom: number | undefined;
  readonly records: readonly PackedRecord[];
  readonly entries: readonly Entry[];
  /** Data that must be durable before the table operations are written, if any. */
  readonly large: LargeWrite | undefined;
}

interface LogEnd {
  readonly kept: readonly Entry[];
  readonly previous: number;
  readonly deletions: readonly TableOperation[];
}

/**
 * The durable log. The newest entries, all terms and the position of every record are kept in
 * memory; the rest is in the table. The log changes only through `apply`, so readers never see
 * anything that is not durable.
 */
export class StoredLog implements Log {
  /** Called when a read finds a damaged record. */
  onDamage: ((error: StorageError) => void) | undefined;
  #table: Table;
  readonly #large: LargeData;
  #records = new RecordIndex();
  #terms = new TermRuns();
  readonly #cache: EntryCache;
  #extent: LogExtent;
  #snapshot: SnapshotMark | undefined;
  /**
   * The most recently read record. A follower that is catching up may read one record over several
   * requests.
   */
  #opened: { readonly chain: number; readonly entries: readonly Entry[] } | undefined;

  /** Creates an empty log at the start of `extent`. `load` adds the stored entries. */
  constructor(table: Table, large: LargeData, extent: LogExtent, cacheBytesMax: number) {
    this.#table = table;
    this.#large = large;
    this.#cache = new EntryCache(cacheBytesMax);
    this.#extent = endingAt(extent, extent.recordsFrom - 1, extent.chainBefore);
  }

  get extent(): LogExtent {
    return this.#extent;
  }

  /** The large-entry files that the log refers to. */
  get largeFiles(): ReadonlySet<number> {
    return this.#records.files;
  }

  /** Index from which on all entries are in memory. */
  get cachedFrom(): number {
    return this.#cache.firstIndex ?? this.#extent.lastIndex + 1;
  }

  firstIndex(): number {
    return this.#extent.firstIndex;
  }

  lastIndex(): number {
    return this.#extent.lastIndex;
  }

  term(index: number): number | undefined {
    if (index === this.#extent.firstIndex - 1) return this.#extent.termBefore;
    if (index < this.#extent.firstIndex || index > this.#extent.lastIndex) return undefined;
    return this.#terms.at(index);
  }

  /**
   * Returns the entries in `[from, to)`. Older entries are read from the disk and checked. @throws
   * {StorageError} CORRUPT, IO.
   */
  entries(from: number, to: number, bytesMax: number): readonly Entry[] {
    invariant(
      from >= this.firstIndex() && from < to,
      "entries are not before the start of the log",
    );
    invariant(to <= this.lastIndex() + 1, "entries are not after the end of the log");
    const cached = this.#cache.slice(from, to, bytesMax);
    if (cached !== undefined) return cached;
    const entries: Entry[] = [];
    let bytes = 0;
    for (let index = from; index < to; index++) {
      const entry = this.#entry(index);
      bytes += entry.data.byteLength;
      if (entries.length > 0 && bytes > bytesMax) break;
      entries.push(entry);
    }
    return entries;
  }

  intactEntries(from: number, to: number, bytesMax: number): readonly Entry[] | undefined {
    try {
      return this.entries(from, to, bytesMax);
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.onDamage?.(error);
      return undefined;
    }
  }

  /**
   * Checks the record of entry `index` on the disk. Returns its size and the index after it.
   * @throws {StorageError} CORRUPT, MISSING, IO.
   */
  verify(index: number): { readonly bytes: number; readonly next: number } {
    const position = this.#records.find(index);
    const entries = this.#read(position);
    const bytes = entries.reduce((sum, { data }) => sum + data.byteLength, 0);
    return { bytes, next: this.#records.firstIndex(position) + entries.length };
  }

  /** Continues on a copy of this log's end, which is in another table. */
  adopt(copy: StoredLog): void {
    invariant(copy.lastIndex() === this.lastIndex(), "a copy ends where the log ends");
    this.#table = copy.#table;
    this.#records = copy.#records;
    this.#terms = copy.#terms;
    this.#extent = copy.#extent;
    this.#opened = undefined;
    this.#cache.dropBefore(copy.firstIndex());
  }

  snapshot(): SnapshotMark | undefined {
    return this.#snapshot;
  }

  setSnapshot(mark: SnapshotMark | undefined): void {
    this.#snapshot = mark;
  }

  /**
   * Adds the next stored record while the storage is being opened.
   * @throws {StorageError} CORRUPT.
   */
  load(firstIndex: number, value: Buffer): void {
    const { lastIndex, lastChain } = this.#extent;
    if (firstIndex !== lastIndex + 1) {
      const found = `the next record begins at index ${firstIndex}`;
      throw new StorageError(
        "CORRUPT",
        `log record at index ${lastIndex + 1} is missing; ${found}`,
      );
    }
    let file = 0;
    const { chain, entries } = unpackRecord(firstIndex, value, lastChain, (reference) => {
      file = fileOf(reference);
      return this.#large.read(reference);
    });
    this.#append([{ firstIndex, value, chain, file }], entries);
    this.#extent = endingAt(this.#extent, lastIndex + entries.length, chain);
  }

  /**
   * Prepares a write that appends `entries`. With `reset`, the log is first cleared and resumes
   * after that mark. `encode` returns the state to store in the last record, given an extent that
   * is complete except for that record's checksum.
   */
  prepare(
    reset: SnapshotMark | undefined,
    entries: readonly Entry[],
    encode: (extent: LogExtent) => Buffer,
  ): LogChange {
    const before =
      reset === undefined
        ? this.#extent
        : emptyExtent(this.#extent.generation + 1, reset.index, reset.term);
    const isReset = reset !== undefined;
    const first = entries[0];
    if (first === undefined) {
      return { ...nothing, extent: before, reset: isReset };
    }
    checkEntries(before, entries);
    const truncateFrom = first.index <= before.lastIndex ? first.index : undefined;
    const { kept, previous, deletions } = this.#end(before, truncateFrom);
    const { index: lastIndex } = entries.at(-1) as Entry;
    const state = encode(endingAt(before, lastIndex, 0));
    const written = kept.length === 0 ? entries : kept.concat(entries);
    const records = packEntries(written, previous, state, this.#large);
    const puts = records.map(({ firstIndex, value }): TableOperation => {
      return { type: "put", key: recordKey(before.generation, firstIndex), value };
    });
    const { chain: lastChain } = records.at(-1) as PackedRecord;
    return {
      operations: deletions.length === 0 ? puts : deletions.concat(puts),
      extent: endingAt(before, lastIndex, lastChain),
      reset: isReset,
      truncateFrom,
      records,
      entries,
      large: this.#large.placed,
    };
  }

  /** Prepares to drop the entries up to and including `index`. Their records are deleted later. */
  prepareCompaction(index: number): LogChange {
    const { firstIndex, lastIndex } = this.#extent;
    invariant(index >= firstIndex && index <= lastIndex, `compaction to ${index} is in the log`);
    const all = index === lastIndex;
    const position = all ? this.#records.length : this.#records.find(index + 1);
    const extent: LogExtent = {
      ...this.#extent,
      firstIndex: index + 1,
      termBefore: this.term(index) as number,
      recordsFrom: all ? index + 1 : this.#records.firstIndex(position),
      chainBefore: this.#chainBefore(position),
    };
    return { ...nothing, extent, reset: false };
  }

  /** Applies a change to memory once it is durable. */
  apply(change: LogChange): void {
    const { extent, reset, truncateFrom } = change;
    if (reset || truncateFrom !== undefined) this.#opened = undefined;
    if (reset) {
      this.#records.truncate(0);
      this.#terms.truncate(0);
      this.#cache.truncate(0);
    } else if (truncateFrom !== undefined) {
      this.#records.truncate(this.#records.find(truncateFrom));
      this.#terms.truncate(truncateFrom);
      this.#cache.truncate(truncateFrom);
    }
    this.#append(change.records, change.entries);
    if (extent.firstIndex !== this.#extent.firstIndex) this.#dropBefore(extent);
    this.#extent = extent;
  }

  /**
   * Finds the point in the log to which new entries are appended. If they replace existing entries,
   * the record that contains the first replaced entry is truncated before that entry, and later
   * records are deleted.
   */
  #end(extent: LogExtent, truncateFrom: number | undefined): LogEnd {
    if (truncateFrom === undefined) return { kept: [], previous: extent.lastChain, deletions: [] };
    const position = this.#records.find(truncateFrom);
    const firstIndex = this.#records.firstIndex(position);
    const kept: Entry[] = [];
    for (let index = firstIndex; index < truncateFrom; index++) kept.push(this.#entry(index));
    const deletions: TableOperation[] = [];
    for (let i = position; i < this.#records.length; i++) {
      const key = recordKey(extent.generation, this.#records.firstIndex(i));
      deletions.push({ type: "del", key });
    }
    return { kept, previous: this.#chainBefore(position), deletions };
  }

  #append(records: readonly PackedRecord[], entries: readonly Entry[]): void {
    for (const record of records) this.#records.push(record);
    for (const entry of entries) {
      this.#terms.push(entry.index, entry.term);
      this.#cache.push(entry);
    }
  }

  #dropBefore(extent: LogExtent): void {
    const gone = extent.firstIndex > extent.lastIndex;
    this.#records.dropBefore(gone ? this.#records.length : this.#records.find(extent.recordsFrom));
    this.#terms.dropBefore(extent.firstIndex);
    this.#cache.dropBefore(extent.recordsFrom);
  }

  #entry(index: number): Entry {
    const cached = this.#cache.get(index);
    if (cached !== undefined) return cached;
    const position = this.#records.find(index);
    const entry = this.#open(position)[index - this.#records.firstIndex(position)];
    invariant(entry !== undefined, `the record of entry ${index} holds it`);
    return entry;
  }

  /** Reads and verifies a record's entries from disk. */
  #open(position: number): readonly Entry[] {
    const chain = this.#records.chain(position);
    const firstIndex = this.#records.firstIndex(position);
    if (this.#opened?.chain === chain && this.#opened.entries[0]?.index === firstIndex) {
      return this.#opened.entries;
    }
    this.#opened = { chain, entries: this.#read(position) };
    return this.#opened.entries;
  }

  #read(position: number): readonly Entry[] {
    const firstIndex = this.#records.firstIndex(position);
    const value = this.#table.get(recordKey(this.#extent.generation, firstIndex));
    if (value === undefined) {
      throw new StorageError("CORRUPT", `log record at index ${firstIndex} is missing`);
    }
    const before = this.#chainBefore(position);
    const record = unpackRecord(firstIndex, value, before, (it) => this.#large.read(it));
    if (record.chain !== this.#records.chain(position)) {
      throw new StorageError("CORRUPT", `log record at index ${firstIndex} is stale`);
    }
    return record.entries;
  }

  #chainBefore(position: number): number {
    return position === 0 ? this.#extent.chainBefore : this.#records.chain(position - 1);
  }
}

/** A change without entries. */
const nothing = {
  operations: [],
  truncateFrom: undefined,
  records: [],
  entries: [],
  large: undefined,
};

function checkEntries(extent: LogExtent, entries: readonly Entry[]): void {
  const first = entries[0] as Entry;
  invariant(
    first.index >= extent.firstIndex && first.index <= extent.lastIndex + 1,
    `entries from ${first.index} on leave no gap in [${extent.firstIndex}, ${extent.lastIndex}]`,
  );
  let before: Entry | undefined;
  for (const entry of entries) {
    // The message is built only on failure: building it for every entry would cost more than the
    // check.
    if (before !== undefined && (entry.index !== before.index + 1 || entry.term < before.term)) {
      const found = `${entry.index} of ${entry.term}`;
      const expected = `${before.index} of ${before.term}`;
      invariant(false, `entry ${found} follows ${expected}`);
    }
    before = entry;
  }
}
