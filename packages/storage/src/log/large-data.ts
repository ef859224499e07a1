import { crc32 } from "node:zlib";
import type { Files, OpenFile } from "../medium.ts";
import { type Cipher, keyIdOf, keyMissing } from "../sealing/cipher.ts";
import { StorageError } from "../storage-error.ts";
import { readUint53, uint53Bytes, writeUint53 } from "../uint53.ts";

/** File name prefix for the files that hold large entries. */
export const largeFilePrefix = "entries-";

/** The data that one write appends to a file. */
export interface LargeWrite {
  /** Number of the file. */
  readonly file: number;
  /** The offset at which the data begins. */
  readonly from: number;
  /** The offset at which the data ends. */
  end: number;
  readonly pieces: Uint8Array[];
}

/**
 * Stores the data of large entries in files next to the table. LevelDB rewrites its data up to five
 * times, and small writes would have to wait for the disk in the meantime.
 *
 * Data is durable before a batch refers to it. Unreferenced bytes left by a crash are never read,
 * and a new file is started each time the storage is opened. The log's checksum chain covers the
 * references, and each reference holds a checksum of its data.
 */
export class LargeData {
  /** Bytes written since the storage was opened. */
  bytes = 0;
  /** Minimum size of a large entry. */
  readonly bytesMin: number;
  /** Data that has been allocated space but not yet written. */
  placed: LargeWrite | undefined;
  readonly #files: Files;
  readonly #cipher: Cipher | undefined;
  /** Numbers of the files on disk. */
  readonly #numbers: Set<number>;
  /** The highest file number so far. No number is reused while the storage is open. */
  #last: number;
  #current: CurrentFile | undefined;

  private constructor(
    files: Files,
    numbers: readonly number[],
    bytesMin: number,
    cipher: Cipher | undefined,
  ) {
    this.#files = files;
    this.#numbers = new Set(numbers);
    this.#last = Math.max(0, ...numbers);
    this.bytesMin = bytesMin;
    this.#cipher = cipher;
  }

  /** Opens the files of large entries. Entries of at least `bytesMin` bytes count as large. */
  static async open(
    files: Files,
    bytesMin: number,
    cipher: Cipher | undefined,
  ): Promise<LargeData> {
    const names = (await files.list()).filter((name) => name.startsWith(largeFilePrefix));
    const numbers = names.map((name) => Number(name.slice(largeFilePrefix.length)));
    return new LargeData(files, numbers.filter(Number.isSafeInteger), bytesMin, cipher);
  }

  /** Whether any file is on the disk. */
  get hasFiles(): boolean {
    return this.#numbers.size > 0;
  }

  /**
   * Allocates space for an entry's data and returns a reference to it, or undefined if the entry is
   * not large. The data must be written before anything else is placed.
   */
  place(data: Uint8Array): Buffer | undefined {
    if (data.byteLength < this.bytesMin) return undefined;
    this.placed ??= this.#begin();
    const { file, end: at, pieces } = this.placed;
    const stored = this.#cipher?.seal(placeOf(file, at), data) ?? data;
    pieces.push(stored);
    this.placed.end += stored.byteLength;
    const reference = Buffer.allocUnsafe(referenceBytes);
    let offset = writeUint53(reference, file, 0);
    offset = writeUint53(reference, at, offset);
    offset = reference.writeUInt32BE(stored.byteLength, offset);
    offset = reference.writeUInt32BE(crc32(data), offset);
    reference[offset] = this.#cipher === undefined ? 0 : 1;
    return reference;
  }

  /** Makes placed data durable. */
  async write({ file: number, from, end, pieces }: LargeWrite): Promise<void> {
    this.placed = undefined;
    const isOpen = this.#current?.number === number;
    const current = isOpen ? (this.#current as CurrentFile) : await this.#start(number);
    await current.file.writeAll(from, pieces);
    await current.file.sync();
    current.end = end;
    this.bytes += end - from;
  }

  /** Reads the data of an entry. @throws {StorageError} CORRUPT, MISSING, SEALED, IO. */
  read(reference: Buffer): Buffer {
    const number = fileOf(reference);
    const at = readUint53(reference, uint53Bytes);
    const bytes = reference.readUInt32BE(2 * uint53Bytes);
    const stored = this.#files.readPart(nameOf(number), at, bytes);
    if (stored === undefined) throw new StorageError("MISSING", `${nameOf(number)} is missing`);
    const isSealed = reference[referenceBytes - 1] === 1;
    if (isSealed && this.#cipher === undefined) throw keyMissing(keyIdOf(stored));
    const data = isSealed ? this.#cipher?.open(placeOf(number, at), stored) : stored;
    const isIntact = data && crc32(data) === reference.readUInt32BE(2 * uint53Bytes + 4);
    if (isIntact === true) return data as Buffer;
    throw new StorageError("CORRUPT", `${nameOf(number)} is damaged starting at byte ${at}`);
  }

  /** Deletes the files that no record needs. After a crash, they may reappear. */
  async keepOnly(needed: ReadonlySet<number>): Promise<void> {
    // The files are chosen up front, because the next write may create a new file while they are
    // being deleted.
    const others = [...this.#numbers].filter((number) => {
      return !needed.has(number) && number !== this.#current?.number;
    });
    for (const number of others) this.#numbers.delete(number);
    for (const number of others) await this.#files.remove(nameOf(number));
  }

  /** Closes the file that is being written. Later data goes into a new one. */
  async close(): Promise<void> {
    const current = this.#current;
    this.#current = undefined;
    await current?.file.close();
  }

  #begin(): LargeWrite {
    const { number, end } = this.#current ?? { number: 0, end: Infinity };
    if (end < fileBytesMax) return { file: number, from: end, end, pieces: [] };
    return { file: this.#last + 1, from: 0, end: 0, pieces: [] };
  }

  async #start(number: number): Promise<CurrentFile> {
    const before = this.#current;
    const current = { number, file: await this.#files.create(nameOf(number)), end: 0 };
    this.#current = current;
    this.#last = number;
    this.#numbers.add(number);
    await before?.file.close();
    return current;
  }
}

/** The file that is being written. */
interface CurrentFile {
  readonly number: number;
  readonly file: OpenFile;
  end: number;
}

/** Returns the number of the file that a reference points to. */
export function fileOf(reference: Buffer): number {
  return readUint53(reference, 0);
}

/**
 * Size of a reference: file, offset, length, checksum of the plaintext, and whether the data is
 * encrypted.
 */
const referenceBytes = 2 * uint53Bytes + 4 + 4 + 1;
/** Maximum file size. Files are only deleted whole, so none may grow without bound. */
const fileBytesMax = 16 * 1024 * 1024;

function nameOf(number: number): string {
  return `${largeFilePrefix}${number}`;
}

/** Returns the location that encrypted data is bound to. */
function placeOf(number: number, at: number): Buffer {
  return Buffer.from(`${nameOf(number)}:${at}`);
}
