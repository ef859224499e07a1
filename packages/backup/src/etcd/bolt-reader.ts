import { createHash } from "node:crypto";

/** A file that is read piece by piece. */
export interface RandomFile {
  readonly bytes: number;
  read(offset: number, length: number): Buffer;
}

/** A key of a bucket, and its value. Both are views into a page. */
type Entry = readonly [key: Buffer, value: Buffer];

const magic = 0xed0cdaed;
/** A page has a header, then one header for each element, then the keys and values. */
const headerBytes = 16;
const elementBytes = 16;
const pageKind = { branch: 0x01, leaf: 0x02 } as const;
/** A meta page's fields. */
const metaBytes = 56;
/** The FNV-1a checksum after a meta page's fields. */
const sumBytes = 8;
/** `etcdctl snapshot save` appends a SHA-256 to whole pages. */
const sectorBytes = 512;
const digestBytes = 32;
/** Each level of a tree has at least twice the pages of the one above. */
const depthMax = 64;
const chunkBytes = 1024 * 1024;

/** Reads a bbolt database, version 2. Any method may throw a `SnapshotDamage`. */
export class BoltReader {
  /** Whether the file ends with a SHA-256, which is then verified. */
  readonly hasDigest: boolean;
  readonly #file: RandomFile;
  readonly #pageBytes: number;
  readonly #pageCount: number;
  readonly #free = new Set<number>();
  readonly #buckets: ReadonlyMap<string, Buffer>;

  constructor(file: RandomFile) {
    this.#file = file;
    ensure(isBolt(file), "it does not begin like etcd's database");
    const first = metaAt(file, 0);
    this.#pageBytes = first.pageBytes;
    ensure(file.bytes >= first.pageCount * first.pageBytes, "it is cut short");
    const second = metaAt(file, first.pageBytes);
    const { root, freelist, pageCount } = second.transaction > first.transaction ? second : first;
    this.#pageCount = pageCount;
    this.hasDigest = file.bytes % sectorBytes === digestBytes;
    const isAligned = this.hasDigest || file.bytes % sectorBytes === 0;
    ensure(file.bytes >= pageCount * this.#pageBytes, "it is cut short");
    ensure(isAligned, "it is cut short, or has extra bytes at its end");
    ensure(!this.hasDigest || matchesDigest(file), "its SHA-256 does not match");
    // etcd usually stores no list of free pages.
    if (freelist !== -1) this.#noteFree(this.#page(freelist));
    const buckets = this.#entriesOf(this.#page(root), new Set([root]));
    this.#buckets = new Map(Array.from(buckets, ([name, header]) => [name.toString(), header]));
  }

  /** Whether the file has a bucket of this name without entries. */
  isEmpty(name: string): boolean {
    return this.#buckets.has(name) && this.bucket(name).next().done === true;
  }

  /** The entries of a bucket, by key. */
  *bucket(name: string): Generator<Entry> {
    const header = this.#buckets.get(name);
    ensure(header !== undefined, `it has no bucket "${name}"`);
    const root = Number(atLeast(headerBytes, header, `the bucket "${name}"`).readBigUInt64LE());
    // A small bucket has its only page right after its header.
    const page = root === 0 ? header.subarray(headerBytes) : this.#page(root);
    let last: Buffer = Buffer.alloc(0);
    for (const entry of this.#entriesOf(page, new Set([root]))) {
      ensure(Buffer.compare(last, entry[0]) < 0, `the bucket "${name}" is out of order`);
      [last] = entry;
      yield entry;
    }
  }

  *#entriesOf(page: Buffer, visited: Set<number>, depth: number = 0): Generator<Entry> {
    ensure(depth < depthMax, `a bucket is over ${depthMax} pages deep`);
    const kind = atLeast(headerBytes, page, "a page").readUInt16LE(8);
    const end = headerBytes + page.readUInt16LE(10) * elementBytes;
    const fault = `page ${page.readBigUInt64LE()} is damaged`;
    ensure((kind === pageKind.branch || kind === pageKind.leaf) && end <= page.length, fault);
    // The first key follows the last header, which reveals a damaged count.
    let next = end;
    for (let at = headerBytes; at < end; at += elementBytes) {
      const fields = kind === pageKind.leaf ? at + 4 : at;
      ensure(at + page.readUInt32LE(fields) === next, fault);
      const key = page.subarray(next, (next += page.readUInt32LE(fields + 4)));
      if (kind === pageKind.leaf) {
        const value = page.subarray(next, (next += page.readUInt32LE(fields + 8)));
        ensure(next <= page.length, fault);
        yield [key, value];
      } else {
        const child = Number(page.readBigUInt64LE(at + 8));
        ensure(!visited.has(child), fault);
        yield* this.#entriesOf(this.#page(child), visited.add(child), depth + 1);
      }
    }
  }

  /** A long list has its length in its first element. */
  #noteFree(page: Buffer): void {
    const idAt = (place: number): number => Number(page.readBigUInt64LE(headerBytes + 8 * place));
    const count = page.readUInt16LE(10);
    const [from, to] = count === 0xffff ? [1, 1 + idAt(0)] : [0, count];
    atLeast(headerBytes + 8 * to, page, "the list of free pages");
    for (let place = from; place < to; place += 1) {
      const id = idAt(place);
      ensure(!this.#free.has(id), `page ${id} is freed twice`);
      this.#free.add(id);
    }
  }

  /** A page, with those that it overflows into. */
  #page(id: number): Buffer {
    ensure(id >= 0 && id < this.#pageCount, `page ${id} lies beyond its end`);
    ensure(!this.#free.has(id), `page ${id} is both in use and free`);
    const offset = id * this.#pageBytes;
    const page = this.#file.read(offset, this.#pageBytes);
    const count = 1 + page.readUInt32LE(12);
    ensure(
      page.readBigUInt64LE() === BigInt(id) && id + count <= this.#pageCount,
      `page ${id} is damaged`,
    );
    return count === 1 ? page : this.#file.read(offset, count * this.#pageBytes);
  }
}

/** Whether a file begins like a bbolt database. */
export function isBolt(file: RandomFile): boolean {
  return file.bytes >= sectorBytes && file.read(headerBytes, 4).readUInt32LE() === magic;
}

/** Says what is wrong with a database, as a clause about it. */
export class SnapshotDamage extends Error {
  override readonly name = "SnapshotDamage";
}

/** @throws {SnapshotDamage} unless the condition holds. */
export function ensure(condition: boolean, damage: string): asserts condition {
  if (!condition) throw new SnapshotDamage(damage);
}

/** Returns bytes that are long enough for their fields. @throws {SnapshotDamage} */
export function atLeast(length: number, bytes: Buffer, what: string): Buffer {
  ensure(bytes.length >= length, `${what} is cut short`);
  return bytes;
}

function metaAt(file: RandomFile, offset: number) {
  const meta = file.read(offset + headerBytes, metaBytes + sumBytes);
  let sum = 0xcbf29ce484222325n;
  for (const byte of meta.subarray(0, metaBytes))
    sum = BigInt.asUintN(64, (sum ^ BigInt(byte)) * 0x100000001b3n);
  ensure(sum === meta.readBigUInt64LE(metaBytes), "a meta page is damaged");
  ensure(meta.readUInt32LE(4) === 2, "its format is not version 2 of bbolt");
  const pageBytes = meta.readUInt32LE(8);
  ensure(pageBytes >= sectorBytes, "a meta page is damaged");
  return {
    pageBytes,
    root: Number(meta.readBigUInt64LE(16)),
    freelist: Number(meta.readBigInt64LE(32)),
    pageCount: Number(meta.readBigUInt64LE(40)),
    transaction: meta.readBigUInt64LE(48),
  };
}

function matchesDigest(file: RandomFile): boolean {
  const hash = createHash("sha256");
  const end = file.bytes - digestBytes;
  for (let at = 0; at < end; at += chunkBytes)
    hash.update(file.read(at, Math.min(chunkBytes, end - at)));
  return hash.digest().equals(file.read(end, digestBytes));
}
