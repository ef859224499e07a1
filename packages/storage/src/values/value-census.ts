import { isParked } from "../earlier/parked-values.ts";
import { isDamage, reasonOf, StorageError } from "../storage-error.ts";
import type { FiledValue, ValueFile } from "./filed-value.ts";
import { storedBytesOf } from "./value-reader.ts";
import { batchBytes, fileBytesMax, type ValueWriter } from "./value-writer.ts";
import type { ListOptions, StoredValue, ValueList, ValueRun } from "./values.ts";

/** Every snapshot ends a file, however small. Small files are merged when there are more. */
const small = { bytes: fileBytesMax / 32, countMax: 16 };

/** What may arrive while the disk syncs. */
const waitingBytesMax = 8 * 1024 * 1024;

/** The list of one snapshot. It knows how much of each file is in use, and empties sparse ones. */
export class ValueCensus implements ValueList {
  readonly values: FiledValue[] = [];
  readonly options: ListOptions;
  /** Takes the values that arrive with the snapshot, or that it moves. */
  readonly writer: ValueWriter;
  /** The files that were complete when the list began. Their unlisted values are dead. */
  readonly former: readonly ValueFile[];
  /** The files with listed values, and the size of those. */
  readonly used: Map<ValueFile, number> = new Map();
  /** The files that `writer` has made. */
  made: readonly ValueFile[] = [];
  #isWriting = false;
  /** The places of the values that came in runs, in the order of their arrival. */
  readonly #places: number[] = [];

  constructor(options: ListOptions, writer: ValueWriter, former: readonly ValueFile[]) {
    this.options = options;
    this.writer = writer;
    this.former = former;
  }

  get size(): number {
    return this.values.length;
  }

  put(data: Uint8Array, hash: Pick<StoredValue, "low" | "high">): StoredValue {
    const value = this.writer.put(data, hash);
    this.placeOf(value);
    return value;
  }

  putRun({ heads, data }: ValueRun): void {
    let end = 0;
    for (const head of heads) {
      const value = this.writer.put(
        data.subarray(end, (end += head.byteLength)),
        head,
        head.checksum,
      );
      this.placeOf(value);
      this.#places.push(head.place);
    }
  }

  /**
   * Moves the values of runs to their places.
   * @throws {StorageError} a retryable error if a place has no value.
   */
  arrange(): void {
    if (this.#places.length === 0) return;
    const arrived = this.values.slice();
    for (const [at, place] of this.#places.splice(0).entries()) {
      const value = arrived[at] as FiledValue;
      value.place = place;
      if (place < arrived.length) this.values[place] = value;
    }
    if (arrived.every((value) => this.has(value))) return;
    throw new StorageError("CORRUPT", "a snapshot lacks some of its values", { retryable: true });
  }

  async drain(): Promise<void> {
    const { writer } = this;
    if (writer.waitingBytes >= waitingBytesMax) await writer.flush(false);
    else if (writer.waitingBytes >= batchBytes) void this.#writeAside();
  }

  placeOf(stored: StoredValue): number {
    const value = stored as FiledValue;
    if (this.has(value)) return value.place;
    this.used.set(value.file, (this.used.get(value.file) ?? 0) + storedBytesOf(value));
    value.place = this.values.push(value) - 1;
    return value.place;
  }

  has(value: FiledValue): boolean {
    return this.values[value.place] === value;
  }

  /** Whether a file must not outlast the snapshot. `key` is the current key's ID. */
  bars(file: ValueFile, key: string): boolean {
    return file.key !== key || (this.options.erases === true && this.#usedOf(file) < file.bytes);
  }

  /**
   * Copies the listed values out of the files that are barred. Within `roomBytes`, it also empties
   * those that are mostly dead or parked.
   * @throws {StorageError} a retryable error if the disk is full, or a barred file is damaged.
   */
  async reclaim(key: string, roomBytes: number): Promise<void> {
    const emptied = this.#choose(key, roomBytes);
    if (emptied.size === 0) return;
    for (const value of this.values.filter(({ file }) => emptied.has(file))) {
      await value.prefetch();
      try {
        this.writer.copy(value, value.read());
      } catch (cause) {
        if (!(cause instanceof StorageError)) throw cause;
        // A damaged value stays where it is, and so does not keep the log from being compacted.
        if (isDamage(cause) && !this.bars(value.file, key)) emptied.delete(value.file);
        else throw new StorageError(cause.code, reasonOf(cause), { cause, retryable: true });
      }
      await this.drain();
    }
    for (const file of emptied) this.used.delete(file);
  }

  /** Writes while more values arrive. Those that fail stay queued, so the next flush reports it. */
  async #writeAside(): Promise<void> {
    if (this.#isWriting) return;
    this.#isWriting = true;
    await this.writer.flush(false).catch(() => undefined);
    this.#isWriting = false;
  }

  #choose(key: string, roomBytes: number): Set<ValueFile> {
    const files = this.former.filter((file) => this.used.has(file));
    const merges = files.filter(({ bytes }) => bytes < small.bytes).length > small.countMax;
    const chosen = new Set(files.filter((file) => this.bars(file, key)));
    let leftBytes = roomBytes;
    for (const file of files.sort((a, b) => this.#usedOf(a) - this.#usedOf(b))) {
      const isSparse = 2 * this.#usedOf(file) < file.bytes || (merges && file.bytes < small.bytes);
      if ((isSparse || isParked(file)) && (leftBytes -= this.#usedOf(file)) >= 0) chosen.add(file);
    }
    return chosen;
  }

  #usedOf(file: ValueFile): number {
    return this.used.get(file) ?? 0;
  }
}
