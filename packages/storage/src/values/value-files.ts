import { isParked } from "../earlier/parked-values.ts";
import type { Medium } from "../medium.ts";
import type { Cipher } from "../sealing/cipher.ts";
import {
  checkFileSize,
  readSnapshotFile,
  type SnapshotFile,
  writeSnapshotFile,
} from "../snapshot/snapshot-file.ts";
import { isDamage, StorageError } from "../storage-error.ts";
import {
  type FiledValue,
  type ValueFile,
  valueFileNumber,
  valueFilePrefix,
} from "./filed-value.ts";
import { ValueCensus } from "./value-census.ts";
import { ValueFileReader } from "./value-reader.ts";
import { ValueRuns } from "./value-runs.ts";
import { decodeTable, encodeTable, type ValueTable } from "./value-table.ts";
import { batchBytes, ValueWriter, type WriterGround } from "./value-writer.ts";
import type { ListOptions, StoredValue, Values } from "./values.ts";

/** The parts of a storage that its values and snapshots use. */
export interface FileOwner extends Pick<WriterGround, "checkRoom" | "onFailure"> {
  /** Lets a deletion end in the background. If it fails, the next start repeats it. */
  inBackground(deletion: Promise<void>): void;
}

/** Size of the unwritten values from which their source should pause. */
const waitingBytesMax = 32 * 1024 * 1024;

/**
 * Keeps large values in append-only files (Lu et al., WiscKey, 2016).
 *
 * Suppose a value is put after the snapshot at 70. Nothing waits for its file: a restart deletes
 * that, and the log's replay puts the value again. The snapshot at 90 syncs the file, and writes a
 * table with the value's location. Only once that snapshot is current are the files deleted that
 * the one at 70 needed.
 */
export class ValueFiles implements Values {
  listed: readonly FiledValue[] = [];
  putBytes = 0;
  /** Set by the storage before any value is put. */
  owner!: FileOwner;
  /** Called for each deleted file. A held one goes too if it is barred, or the disk is full. */
  onDeleted: ((file: ValueFile) => void) | undefined;
  readonly #medium: Medium;
  readonly #ground: WriterGround;
  readonly #reader: ValueFileReader;
  readonly #writer: ValueWriter;
  /** The ID of the key for new files, or "". */
  readonly #key: string;
  /** The complete files whose values the member's state may use. */
  #files = new Set<ValueFile>();
  /** The files of a state that an adopted snapshot is about to replace. */
  readonly #former: ValueFile[] = [];
  /** The files that only holds keep. */
  readonly #dead = new Set<ValueFile>();
  readonly #holds = new Set<{ readonly values: readonly StoredValue[] }>();
  /** The lists whose snapshots are being written, or staged. */
  readonly unfinished: Set<ValueCensus> = new Set();
  #lastNumber = 0;
  #isWriting = false;
  #isClosed = false;

  private constructor(medium: Medium, cipher: Cipher | undefined) {
    this.#medium = medium;
    this.#reader = new ValueFileReader(medium.files, cipher);
    this.#key = cipher?.ids[0] ?? "";
    this.#ground = {
      files: medium.files,
      cipher,
      newFile: () => this.#newFile(),
      checkRoom: async (bytes) => {
        await this.owner.checkRoom(bytes);
        if (this.#isClosed) throw new StorageError("IO", "the storage is closed");
      },
      onFailure: (error) => this.#isClosed || this.owner.onFailure(error),
    };
    this.#writer = new ValueWriter(this.#ground);
  }

  /**
   * Reads the table of the current snapshot, but no value, and deletes all files that it lacks.
   * If an earlier release has deleted parked files, the list is empty.
   * @throws {StorageError} CORRUPT, MISSING, SEALED, IO.
   */
  static async open(
    medium: Medium,
    table: SnapshotFile | undefined,
    cipher: Cipher | undefined,
  ): Promise<ValueFiles> {
    const values = new ValueFiles(medium, cipher);
    const { files } = medium;
    const needed = new Set(table && (await values.#load(table)));
    // A table that is gone stays in the snapshot's description, so no new one may take its name.
    values.#lastNumber = valueFileNumber(table?.name ?? "") ?? 0;
    for (const name of await files.list()) {
      const number = valueFileNumber(name);
      if (number === undefined) continue;
      values.#lastNumber = Math.max(values.#lastNumber, number);
      if (!needed.has(name)) await files.remove(name);
    }
    return values;
  }

  /** A full disk takes no entries either, so the values that wait for it are bounded. */
  get isBehind(): boolean {
    return this.#isWriting && this.#writer.waitingBytes > waitingBytesMax;
  }

  /** The space of second copies that a snapshot under way will free again. */
  get transientBytes(): number {
    let bytes = 0;
    if (this.unfinished.size + this.#former.length === 0) return bytes;
    for (const { writer } of this.unfinished) bytes += writer.writtenBytes;
    for (const file of this.#former) bytes += file.bytes;
    return bytes;
  }

  get loss(): StorageError | undefined {
    const { lost } = this.#reader;
    return lost.size === 0 ? undefined : lost.values().next().value;
  }

  put(data: Uint8Array, hash: Pick<StoredValue, "low" | "high">): StoredValue {
    const value = this.#writer.put(data, hash);
    this.putBytes += data.byteLength;
    if (!this.#isWriting && this.#writer.waitingBytes >= batchBytes) void this.#write();
    return value;
  }

  /** The next snapshot or write reports a disk that is full or has failed. */
  async drain(): Promise<void> {
    if (this.isBehind) await this.#writer.flush(false).catch(() => undefined);
  }

  list(options: ListOptions = {}): ValueCensus {
    for (const file of this.#writer.cut()) this.#files.add(file);
    return new ValueCensus(options, new ValueWriter(this.#ground), [...this.#files]);
  }

  runsOf(values: readonly StoredValue[]): ValueRuns {
    return new ValueRuns(values as readonly FiledValue[], this.#reader);
  }

  hold(values: readonly StoredValue[]): () => void {
    const hold = { values };
    this.#holds.add(hold);
    return () => this.#holds.delete(hold) && this.#sweep();
  }

  releaseFormer(): void {
    for (const file of this.#former.splice(0)) this.#dead.add(file);
    this.#reader.lost.clear();
    this.#sweep();
    // The writer may still have one of those files open.
    void this.#write();
  }

  /** Deletes the files that only holds keep, so that a slow reader cannot fill the disk. */
  makeRoom(): void {
    for (const file of this.#dead) this.#delete(file);
  }

  /** Makes a complete list's values durable, and returns their table if there are any. */
  async settle(census: ValueCensus, isOwn: boolean): Promise<SnapshotFile | undefined> {
    census.arrange();
    const { values, writer } = census;
    // The list may have values that are newer than itself, and a table needs complete files.
    if (isOwn) for (const file of this.#writer.cut()) this.#files.add(file);
    // A file that is deleted while it is open would keep its space.
    if (isOwn && census.former.length + values.length > 0) await this.#writer.flush(true);
    if (values.length === 0) return undefined;
    await census.reclaim(this.#key, (this.#medium.space()?.roomBytes ?? Infinity) / 4);
    census.made = writer.cut();
    await writer.flush(true);
    const { files, cipher } = this.#ground;
    const name = `${this.#nextName()}-table`;
    return await writeSnapshotFile(files, name, encodeTable(tableOf(census)), cipher);
  }

  /** Called once a list's snapshot is current. `isOwn` is false for one from another member. */
  adopt(census: ValueCensus, isOwn: boolean): void {
    this.unfinished.delete(census);
    if (!isOwn) {
      this.#former.push(...this.#files, ...this.#writer.cut());
      this.#files = new Set(census.made);
      return;
    }
    for (const file of census.made) this.#files.add(file);
    for (const file of census.former)
      if (!census.used.has(file) && this.#files.delete(file)) this.#dead.add(file);
    for (const file of this.#dead) if (census.bars(file, this.#key)) this.#delete(file);
    // If such a value is newer than the list, its next read finds the damage again.
    for (const value of this.#reader.lost.keys())
      if (!census.has(value)) this.#reader.lost.delete(value);
    this.#sweep();
  }

  /** Ends a list whose snapshot will not become current. Values that it has moved stay there. */
  async abandon(census: ValueCensus, isOwn: boolean): Promise<void> {
    this.unfinished.delete(census);
    const made = [...census.made, ...census.writer.cut()];
    if (isOwn) for (const file of made) this.#files.add(file);
    await census.writer.close(isOwn).catch((error: unknown) => this.#ground.onFailure(error));
    if (!isOwn) for (const file of made) this.#delete(file);
  }

  /** Reads the listed values back, and yields the size of each. Damage becomes `loss`. */
  async *verify(): AsyncGenerator<number> {
    for (const value of this.listed) {
      await value.prefetch();
      try {
        if (this.#files.has(value.file)) this.#reader.verify(value);
      } catch (error) {
        if (!isDamage(error)) throw error;
      }
      yield value.byteLength;
    }
  }

  /** Stops writing. The next start deletes the files that no snapshot needs. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#writer.close(false);
  }

  /** Takes a table's values, and returns the names of the files that they need. */
  async #load(table: SnapshotFile): Promise<readonly string[]> {
    const { files, cipher } = this.#ground;
    try {
      await checkFileSize(files, table);
      const read = await decodeTable(readSnapshotFile(files, table, cipher), this.#reader);
      // A table has the key of its files, since a snapshot moves the values of other keys.
      for (const file of read.files) await checkFileSize(files, file, true);
      this.listed = read.values;
      this.#files = new Set(read.files);
      return [table, ...read.files].map(({ name }) => name);
    } catch (error) {
      if (isParked(table) && error instanceof StorageError && error.code === "MISSING") return [];
      throw error;
    }
  }

  #newFile(): ValueFile {
    const name = this.#nextName();
    return { name, key: this.#key, bytes: 0, reader: this.#reader, isDeleted: false };
  }

  #nextName(): string {
    this.#lastNumber += 1;
    return `${valueFilePrefix}${this.#lastNumber}`;
  }

  async #write(): Promise<void> {
    this.#isWriting = true;
    try {
      do await this.#writer.flush(false);
      while (this.#writer.waitingBytes >= batchBytes);
    } catch {
      // On a full disk, the next `put` or snapshot tries again. The writer reports other errors.
    }
    this.#isWriting = false;
  }

  #sweep(): void {
    if (this.#dead.size === 0) return;
    const unheld = new Set(this.#dead);
    for (const { values } of this.#holds)
      for (const value of values) unheld.delete((value as FiledValue).file);
    for (const file of unheld) this.#delete(file);
  }

  /** Once the storage is closed, the name may be that of another storage's file. */
  #delete(file: ValueFile): void {
    this.#dead.delete(file);
    if (file.isDeleted) return;
    file.isDeleted = true;
    if (!this.#isClosed) this.owner.inBackground(this.#medium.files.remove(file.name));
    this.onDeleted?.(file);
  }
}

function tableOf({ used, made, values }: ValueCensus): ValueTable {
  return { files: [...new Set([...used.keys(), ...made])], values };
}
