import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import type { Files, OpenFile } from "../medium.ts";
import { PackedRecords } from "../log/packed-records.ts";
import { type Cipher, sealedPrefixBytes } from "../sealing/cipher.ts";
import type { SnapshotRecords } from "../storage.ts";
import { StorageError } from "../storage-error.ts";

/**
 * Expected properties of a snapshot file. They are stored in the table, so that the file can be
 * verified independently.
 */
export interface SnapshotFile {
  readonly name: string;
  readonly bytes: number;
  /** SHA-256 of the whole file, as hexadecimal digits. */
  readonly digest: string;
}

/** File name prefix for snapshots. */
export const snapshotFilePrefix = "snapshot-";

/**
 * Writes records to a file in chunks, and resolves once the file is durable. Each chunk's checksum
 * is chained to the previous chunk's, and the first is seeded with the file name. If a cipher is
 * given, each chunk is encrypted. If the write or the record source fails, the file is removed.
 */
export async function writeSnapshotFile(
  files: Files,
  name: string,
  records: SnapshotRecords,
  cipher?: Cipher,
): Promise<SnapshotFile> {
  const file = await files.create(name);
  try {
    const writer = new SnapshotWriter(file, name, cipher);
    await writer.writeHeader();
    for await (const batch of records) await writer.write(batch);
    const written = await writer.finish();
    await file.close();
    return { name, ...written };
  } catch (error) {
    // Errors from these two calls are less informative than the first failure. Any remains are
    // deleted when the storage is next opened.
    await file.close().catch(() => undefined);
    await files.remove(name).catch(() => undefined);
    throw error;
  }
}

/**
 * Reads the records of a snapshot in batches of about 256 KiB. Each batch is verified before it is
 * returned, and the whole file's digest is verified before the iteration ends. A reader that
 * reaches the end has read exactly what was written.
 * @throws {StorageError} CORRUPT; NO_SNAPSHOT if a newer snapshot replaced this one before reading
 * began.
 */
export async function* readSnapshotFile(
  files: Files,
  snapshot: SnapshotFile,
  cipher?: Cipher,
): AsyncGenerator<PackedRecords> {
  const file = await files.open(snapshot.name);
  try {
    yield* readOpenSnapshot(file, snapshot, cipher);
  } finally {
    await file?.close();
  }
}

/** Like `readSnapshotFile`, from a file that stays open. */
export async function* readOpenSnapshot(
  file: OpenFile | undefined,
  snapshot: SnapshotFile,
  cipher?: Cipher,
): AsyncGenerator<PackedRecords> {
  if (file === undefined) throw new StorageError("NO_SNAPSHOT", `${snapshot.name} is missing`);
  let ahead: Promise<Buffer> | undefined;
  try {
    const hash = createHash("sha256");
    const header = await file.read(0, magic.length);
    hash.update(header);
    let chain = firstChain(header, snapshot.name);
    let at = magic.length;
    ahead = readAhead(file, at, snapshot);
    while (ahead !== undefined) {
      const chunk = await ahead;
      const from = at;
      at += chunk.length;
      // Prefetch the next chunk while this one is processed.
      ahead = readAhead(file, at, snapshot);
      if (crc32(chunk.subarray(4), chain) !== chunk.readUInt32BE(0)) {
        const what = `does not match its checksum at byte ${from}`;
        throw new StorageError("CORRUPT", `${snapshot.name} ${what}`);
      }
      hash.update(chunk);
      chain = chunk.readUInt32BE(0);
      const records = chunk.subarray(chunkHeaderBytes);
      yield new PackedRecords(cipher?.open(placeOf(snapshot.name, from), records) ?? records);
    }
    if (hash.digest("hex") !== snapshot.digest) {
      throw new StorageError("CORRUPT", `${snapshot.name} does not match its digest`);
    }
  } finally {
    await ahead?.catch(() => undefined);
  }
}

const magic = Buffer.from("MERIDIAN SNAPSHOT 2\n");
/** Header of the first format, in which every snapshot started with the same checksum seed. */
const oldMagic = Buffer.from("MERIDIAN SNAPSHOT 1\n");
const chunkHeaderBytes = 8;
const chunkBytes = 256 * 1024;

/**
 * Checks that the key for the first chunk is configured.
 * @throws {StorageError} SEALED if the key is missing.
 */
export function meetSnapshotKey(files: Files, { name }: SnapshotFile, cipher: Cipher): void {
  const prefix = files.readPart(name, magic.length + chunkHeaderBytes, sealedPrefixBytes);
  if (prefix !== undefined) cipher.meet(prefix);
}

/** Returns the location that an encrypted chunk is bound to. */
function placeOf(name: string, at: number): Buffer {
  return Buffer.from(`${name}:${at}`);
}

class SnapshotWriter {
  readonly #file: OpenFile;
  readonly #name: string;
  readonly #cipher: Cipher | undefined;
  readonly #hash = createHash("sha256");
  #at = 0;
  #chain: number;
  /** The chunk that is being filled. Its buffer is reused, and replaced only for larger records. */
  #chunk = Buffer.allocUnsafe(chunkHeaderBytes + 2 * chunkBytes);
  #filled = chunkHeaderBytes;

  constructor(file: OpenFile, name: string, cipher: Cipher | undefined) {
    this.#file = file;
    this.#name = name;
    this.#cipher = cipher;
    this.#chain = firstChain(magic, name);
  }

  async writeHeader(): Promise<void> {
    await this.#put(magic);
  }

  /**
   * Copies records into a chunk. A chunk has at least one record and is written when it is full.
   */
  async write(records: PackedRecords | readonly Uint8Array[]): Promise<void> {
    if (records instanceof PackedRecords) {
      this.#makeRoom(records.bytes.length);
      this.#add(records.bytes);
      if (this.#isFull) await this.#flush();
      return;
    }
    for (const record of records) {
      this.#makeRoom(4 + record.byteLength);
      this.#filled = this.#chunk.writeUInt32BE(record.byteLength, this.#filled);
      this.#add(record);
      if (this.#isFull) await this.#flush();
    }
  }

  async finish(): Promise<{ readonly bytes: number; readonly digest: string }> {
    await this.#flush();
    await this.#file.sync();
    return { bytes: this.#at, digest: this.#hash.digest("hex") };
  }

  get #isFull(): boolean {
    return this.#filled >= chunkHeaderBytes + chunkBytes;
  }

  #add(bytes: Uint8Array): void {
    this.#chunk.set(bytes, this.#filled);
    this.#filled += bytes.byteLength;
  }

  #makeRoom(bytes: number): void {
    const end = this.#filled + bytes;
    if (end <= this.#chunk.length) return;
    const larger = Buffer.allocUnsafe(end);
    larger.set(this.#chunk.subarray(0, this.#filled));
    this.#chunk = larger;
  }

  async #flush(): Promise<void> {
    if (this.#filled === chunkHeaderBytes) return;
    const chunk = this.#sealed(this.#chunk.subarray(0, this.#filled));
    chunk.writeUInt32BE(chunk.length - chunkHeaderBytes, 4);
    this.#chain = crc32(chunk.subarray(4), this.#chain);
    chunk.writeUInt32BE(this.#chain, 0);
    this.#filled = chunkHeaderBytes;
    await this.#put(chunk);
  }

  #sealed(chunk: Buffer): Buffer {
    if (this.#cipher === undefined) return chunk;
    const records = chunk.subarray(chunkHeaderBytes);
    const sealed = this.#cipher.seal(placeOf(this.#name, this.#at), records);
    return Buffer.concat([Buffer.alloc(chunkHeaderBytes), sealed]);
  }

  async #put(data: Buffer): Promise<void> {
    this.#hash.update(data);
    await this.#file.write(this.#at, data);
    this.#at += data.length;
  }
}

/**
 * The checksum that seeds the first chunk's chain, so that chunks of another snapshot never match.
 */
function firstChain(header: Buffer, name: string): number {
  if (header.equals(magic)) return crc32(name);
  if (header.equals(oldMagic)) return 0;
  throw new StorageError("CORRUPT", `${name} has no valid snapshot header`);
}

/**
 * Starts reading the chunk at an offset, if there is one, without checking it. The caller may await
 * it later.
 */
function readAhead(
  file: OpenFile,
  at: number,
  snapshot: SnapshotFile,
): Promise<Buffer> | undefined {
  if (at >= snapshot.bytes) return undefined;
  const chunk = readChunk(file, at, snapshot);
  // The caller that awaits the chunk receives the error.
  chunk.catch(() => undefined);
  return chunk;
}

async function readChunk(file: OpenFile, at: number, snapshot: SnapshotFile): Promise<Buffer> {
  const header = await file.read(at, chunkHeaderBytes);
  const bytes = header.length < chunkHeaderBytes ? 0 : header.readUInt32BE(4);
  const fits = bytes > 0 && at + chunkHeaderBytes + bytes <= snapshot.bytes;
  const chunk = fits ? await file.read(at, chunkHeaderBytes + bytes) : header;
  if (fits && chunk.length === chunkHeaderBytes + bytes) return chunk;
  throw new StorageError("CORRUPT", `${snapshot.name} ends early or is damaged at byte ${at}`);
}

/**
 * Checks that a file has its size. With `mayBeLonger`, a failed write may have left more.
 * @throws {StorageError} MISSING, CORRUPT, IO.
 */
export async function checkFileSize(
  files: Files,
  { name, bytes }: Pick<SnapshotFile, "name" | "bytes">,
  mayBeLonger: boolean = false,
): Promise<void> {
  const file = await files.open(name);
  if (file === undefined) throw new StorageError("MISSING", `the snapshot file ${name} is missing`);
  try {
    const size = await file.size();
    if (size === bytes || (mayBeLonger && size > bytes)) return;
    throw new StorageError("CORRUPT", `${name} has ${size} bytes instead of ${bytes}`);
  } finally {
    await file.close();
  }
}
