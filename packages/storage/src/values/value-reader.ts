import { crc32 } from "node:zlib";
import type { Files } from "../medium.ts";
import { type Cipher, sealedExtraBytes } from "../sealing/cipher.ts";
import { isDamage, StorageError } from "../storage-error.ts";
import { SerialTasks } from "../turns.ts";
import { type FiledValue, sealedPlaceOf } from "./filed-value.ts";

/** Memory for values that are read again and again. The kernel caches all others. */
const cachedBytesMax = 16 * 1024 * 1024;
/** A value is cached at its second read among this many, so a long list displaces nothing. */
const seenMax = 4_096;
/** From this size on, all readers of a value share one buffer for as long as any has it. */
const sharedBytesMin = 64 * 1024;

/** Reads values from their files and checks them. */
export class ValueFileReader {
  /** The first values that were found damaged, with the errors. */
  readonly lost: Map<FiledValue, StorageError> = new Map();
  readonly #files: Files;
  readonly #cipher: Cipher | undefined;
  /** Oldest first. */
  readonly #cached = new Map<FiledValue, Uint8Array>();
  #cachedBytes = 0;
  readonly #seen = new Set<FiledValue>();
  readonly #shared = new WeakMap<FiledValue, WeakRef<Uint8Array>>();
  /** Reads take one thread of the pool, so that the log's writes find another. */
  readonly #turns = new SerialTasks();

  constructor(files: Files, cipher: Cipher | undefined) {
    this.#files = files;
    this.#cipher = cipher;
  }

  /** See `StoredValue.read`. */
  read(value: FiledValue, into?: Uint8Array): Uint8Array {
    if (into !== undefined) return this.#cached.get(value) ?? this.verify(value, into);
    const isShared = value.byteLength >= sharedBytesMin;
    const known = this.#cached.get(value) ?? (isShared && this.#shared.get(value)?.deref());
    if (known) return known;
    const data = this.verify(value);
    if (isShared) this.#shared.set(value, new WeakRef(data));
    if (this.#seen.size >= seenMax) this.#seen.clear();
    if (this.#seen.has(value)) this.#cache(value, data);
    else this.#seen.add(value);
    return data;
  }

  /** Like `read`, but always from the file. */
  verify(value: FiledValue, into?: Uint8Array): Uint8Array {
    if (value.file.isDeleted) throw new StorageError("NO_SNAPSHOT", "the value is no longer kept");
    try {
      return this.readChecked(value, into);
    } catch (error) {
      if (isDamage(error) && this.lost.size < seenMax) this.lost.set(value, error);
      throw error;
    }
  }

  /** Brings a value into the kernel's cache. The read that follows meets and reports any error. */
  prefetch(value: FiledValue): Promise<void> | undefined {
    if (this.#cached.has(value) || !this.#files.shouldReadAside()) return undefined;
    return this.prefetchAll([value], Buffer.allocUnsafe(storedBytesOf(value)));
  }

  /** Like `prefetch`, for values in the order of their file. They pass through `scratch`. */
  prefetchAll(values: readonly FiledValue[], scratch: Buffer): Promise<void> {
    const reading = this.#turns.take(async () => {
      const { file: first } = values[0] as FiledValue;
      const file = await this.#files.open(first.name);
      const last = values.findLast((it) => it.file === first) ?? (values[0] as FiledValue);
      const end = last.at + storedBytesOf(last);
      try {
        for (let at = values[0]?.at ?? end; at < end; at += scratch.length)
          await file?.read(at, Math.min(scratch.length, end - at), scratch);
      } finally {
        await file?.close();
      }
    });
    return reading.catch(() => undefined);
  }

  /** Like `verify`, for a value that may be dead: its damage is no loss. */
  readChecked(value: FiledValue, into?: Uint8Array): Uint8Array {
    const { file, at, byteLength, checksum } = value;
    const place = file.key === "" && into instanceof Buffer ? into : undefined;
    const stored = this.#files.readPart(file.name, at, storedBytesOf(value), place);
    if (stored === undefined) throw new StorageError("MISSING", `${file.name} is missing`);
    const data = file.key === "" ? stored : this.#cipher?.open(sealedPlaceOf(file, at), stored);
    if (data?.byteLength === byteLength && (crc32(data) | 0) === checksum) return data;
    throw new StorageError("CORRUPT", `${file.name} is damaged starting at byte ${at}`);
  }

  #cache(value: FiledValue, data: Uint8Array): void {
    // A slice of Node.js's pool would keep up to 64 KiB alive.
    const isOwn = data.byteLength === data.buffer.byteLength;
    this.#cached.set(value, isOwn ? data : Buffer.from(new Uint8Array(data).buffer));
    this.#cachedBytes += data.byteLength;
    for (const [oldest, { byteLength }] of this.#cached) {
      if (this.#cachedBytes <= cachedBytesMax) return;
      this.#cached.delete(oldest);
      this.#cachedBytes -= byteLength;
    }
  }
}

/** The size of a value in its file. */
export function storedBytesOf({
  file,
  byteLength,
}: Pick<FiledValue, "file" | "byteLength">): number {
  return byteLength + (file.key === "" ? 0 : sealedExtraBytes);
}
