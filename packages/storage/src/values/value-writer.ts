import { crc32 } from "node:zlib";
import type { Files, OpenFile } from "../medium.ts";
import type { Cipher } from "../sealing/cipher.ts";
import { reasonOf, StorageError } from "../storage-error.ts";
import { SerialTasks } from "../turns.ts";
import { FiledValue, sealedPlaceOf, type ValueFile } from "./filed-value.ts";
import { storedBytesOf } from "./value-reader.ts";
import type { StoredValue } from "./values.ts";

/** What all writers of a member share. */
export interface WriterGround {
  readonly files: Files;
  readonly cipher: Cipher | undefined;
  /** Names the next file. */
  newFile(): ValueFile;
  /** @throws {StorageError} FULL (retryable); IO once the storage is closed. */
  checkRoom(bytes: number): Promise<void>;
  /** Called with an error after which the disk's contents are unknown. */
  onFailure(error: unknown): void;
}

/** The size at which a file is full. Space returns a file at a time. */
export const fileBytesMax: number = 32 * 1024 * 1024;
/** Values wait in memory until they make a write of this size. */
export const batchBytes: number = 256 * 1024;
/** If the kernel flushed much more at once, the log's syncs would wait for it. */
const unsyncedBytesMax = 4 * 1024 * 1024;

/** A value on its way to a location. */
interface Waiting {
  readonly value: FiledValue;
  readonly data: Uint8Array;
  readonly file: ValueFile;
  readonly at: number;
}

/** Appends values to files of its own. */
export class ValueWriter {
  /** Size of the values that are not written yet. */
  waitingBytes = 0;
  writtenBytes = 0;
  readonly #ground: WriterGround;
  readonly #turns = new SerialTasks();
  readonly #waiting: Waiting[] = [];
  /** The files since the last `cut`. The last one takes the next value. */
  readonly #files: ValueFile[] = [];
  #open: { readonly file: ValueFile; readonly handle: OpenFile } | undefined;
  #unsyncedBytes = 0;

  constructor(ground: WriterGround) {
    this.#ground = ground;
  }

  /** Queues a new value. */
  put(
    data: Uint8Array,
    { low, high }: Pick<StoredValue, "low" | "high">,
    checksum: number = crc32(data),
  ): FiledValue {
    const value = new FiledValue(this.#file(), data.byteLength, checksum | 0, low, high);
    value.unwritten = data;
    this.copy(value, data);
    return value;
  }

  /** Queues a copy of a value. The value points to its old location until the copy is written. */
  copy(value: FiledValue, data: Uint8Array): void {
    const file = this.#file();
    this.#waiting.push({ value, data, file, at: file.bytes });
    this.waitingBytes += data.byteLength;
    file.bytes += storedBytesOf({ file, byteLength: data.byteLength });
  }

  /** Returns the files since the last call. Later values go into a new one. */
  cut(): readonly ValueFile[] {
    return this.#files.splice(0);
  }

  /**
   * Writes the values that are queued now. With `isDurable`, also syncs them.
   * @throws {StorageError} FULL (retryable), after which they stay queued; IO.
   */
  flush(isDurable: boolean): Promise<void> {
    return this.#turns.take(async () => {
      try {
        for (let left = this.#waiting.length; left > 0;) left -= await this.#writeSome();
        if (isDurable) await this.#sync();
        const file = this.#open?.file;
        if (file !== this.#files.at(-1) && file !== this.#waiting[0]?.file)
          await this.#finishFile();
      } catch (error) {
        if (!(error instanceof StorageError && error.retryable)) this.#ground.onFailure(error);
        throw error;
      }
    });
  }

  /** Drops what is queued, and closes the file. With `isDurable`, what it has is synced. */
  close(isDurable: boolean): Promise<void> {
    return this.#turns.take(async () => {
      for (const { file, at } of this.#waiting.splice(0)) file.bytes = Math.min(file.bytes, at);
      this.waitingBytes = 0;
      if (!isDurable) this.#unsyncedBytes = 0;
      await this.#finishFile();
    });
  }

  #file(): ValueFile {
    const last = this.#files.at(-1);
    if (last !== undefined && last.bytes < fileBytesMax) return last;
    const file = this.#ground.newFile();
    this.#files.push(file);
    return file;
  }

  /** Writes the first values that share a file, and returns their number. */
  async #writeSome(): Promise<number> {
    const { file, at } = this.#waiting[0] as Waiting;
    const end = this.#waiting.findIndex((it) => it.file !== file || it.at > at + unsyncedBytesMax);
    const some = this.#waiting.slice(0, end === -1 ? undefined : end);
    const bytes = some.reduce((sum, { data }) => sum + data.byteLength, 0);
    if (this.#open?.file !== file) await this.#finishFile();
    if (!file.isDeleted) {
      await this.#ground.checkRoom(bytes);
      await this.#write(file, at, some);
      this.writtenBytes += bytes;
      // The deletion may have come before the file was created.
      if (file.isDeleted) await this.#ground.files.remove(file.name);
    }
    for (const { value, at: placed } of this.#waiting.splice(0, some.length)) {
      value.file = file;
      value.at = placed;
      value.unwritten = undefined;
    }
    this.waitingBytes -= bytes;
    // Even an empty value needs its file.
    this.#unsyncedBytes += bytes + 1;
    if (this.#unsyncedBytes >= unsyncedBytesMax) await this.#sync();
    return some.length;
  }

  /** Unlike a failed sync, a write that has found the disk full can be repeated. */
  async #write(file: ValueFile, from: number, some: readonly Waiting[]): Promise<void> {
    const { files, cipher } = this.#ground;
    const pieces = some.map(({ data, at }) => cipher?.seal(sealedPlaceOf(file, at), data) ?? data);
    try {
      this.#open ??= { file, handle: await files.create(file.name) };
      await this.#open.handle.writeAll(from, pieces);
    } catch (cause) {
      if (!(cause instanceof StorageError) || cause.code !== "FULL") throw cause;
      throw new StorageError("FULL", reasonOf(cause), { cause, retryable: true });
    }
  }

  async #sync(): Promise<void> {
    if (this.#unsyncedBytes > 0) await this.#open?.handle.sync();
    this.#unsyncedBytes = 0;
  }

  async #finishFile(): Promise<void> {
    const open = this.#open;
    if (open === undefined) return;
    try {
      await this.#sync();
    } finally {
      this.#open = undefined;
      await open.handle.close();
    }
  }
}
