import { batchesOf } from "@meridian/tree";
import type { Steps } from "../server/turns.ts";

/** A key of a bucket. Its value is made only when its page is. */
export interface BoltEntry {
  readonly key: Uint8Array;
  readonly valueBytes: number;
  /** Fills a buffer of that size. */
  readonly write: (value: Buffer) => void;
}

/** A file's size, and its content in order, in runs of whole pages. */
export interface BoltFile {
  readonly bytes: number;
  /** `spare` has buffers of `runBytes` that the caller is done with. */
  readonly pages: (spare: Buffer[]) => Iterator<Buffer>;
}

/** A page of a B+ tree, with the pages that it overflows into. */
interface Node {
  readonly id: number;
  readonly firstKey: Uint8Array;
  readonly bytes: number;
  /** Fills a zeroed buffer of that size. */
  readonly write: (page: Buffer) => void;
}

/** The size of a run of pages, unless one value is larger. */
export const runBytes: number = 256 * 1024;

const pageBytes = 4_096;
/** A page has a header, then one header for each element, then the keys and values. */
const headerBytes = 16;
const elementBytes = 16;
const pageKind = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const;
/** Two meta pages and the list of free pages come first. */
const freelistPage = 2;
const branchChildrenMax = 64;
/** The entries that are laid out in one step, in about ten milliseconds. */
export const entriesPerStep = 2_000;

/**
 * Lays out a bbolt database, version 2, as etcd stores its state. The entries of each bucket must
 * be sorted by key.
 */
export function* boltFile(
  buckets: Readonly<Record<string, readonly BoltEntry[]>>,
): Steps<BoltFile> {
  const layout = new Layout();
  const roots: BoltEntry[] = [];
  for (const name of Object.keys(buckets).sort()) {
    const header = Buffer.alloc(16);
    header.writeBigUInt64LE(BigInt(yield* layout.tree(buckets[name] ?? [], false)));
    roots.push(boltEntry(name, header));
  }
  const root = yield* layout.tree(roots, true);
  function* pages(spare: Buffer[]): Generator<Buffer> {
    const freelist = beginPage(Buffer.alloc(pageBytes), freelistPage, pageKind.freelist, 0);
    yield Buffer.concat([...[0, 1].map((id) => metaPage(id, root, layout.end)), freelist]);
    const bounds = { countMax: Infinity, bytesMax: runBytes, bytesOf: (it: Node) => it.bytes };
    for (const nodes of batchesOf(layout.nodes, bounds)) {
      const size = nodes.reduce((sum, { bytes }) => sum + bytes, 0);
      const free = size > runBytes ? undefined : spare.pop()?.fill(0);
      const run = (free ?? Buffer.alloc(Math.max(size, runBytes))).subarray(0, size);
      let at = 0;
      for (const { bytes, write } of nodes) write(run.subarray(at, (at += bytes)));
      yield run;
    }
  }
  return { bytes: layout.end * pageBytes, pages };
}

/** An entry whose value exists already. */
export function boltEntry(key: string | Uint8Array, value: Uint8Array): BoltEntry {
  return { key: Buffer.from(key), valueBytes: value.byteLength, write: (into) => into.set(value) };
}

/** Gives the nodes of trees their page numbers. */
class Layout {
  readonly nodes: Node[] = [];
  end = freelistPage + 1;

  /** Adds a tree, and returns its root page. */
  *tree(entries: readonly BoltEntry[], holdsBuckets: boolean): Steps<number> {
    const bounds = { countMax: Infinity, bytesMax: pageBytes - headerBytes, bytesOf: sizeOf };
    let level = entries.length === 0 ? [this.#leaf([], holdsBuckets)] : [];
    for (let at = 0; at < entries.length; at += entriesPerStep) {
      // A copy has no spare capacity, which would be most of the memory of a leaf with one entry.
      for (const some of batchesOf(entries.slice(at, at + entriesPerStep), bounds))
        level.push(this.#leaf(some.slice(), holdsBuckets));
      yield;
    }
    while (level.length > 1) {
      // Equal parts leave no branch with a single child, which bbolt does not allow.
      const children = level;
      const count = Math.ceil(level.length / branchChildrenMax);
      const startOf = (part: number): number => Math.floor((part * children.length) / count);
      level = Array.from({ length: count }, (_, part) => {
        return this.#branch(children.slice(startOf(part), startOf(part + 1)));
      });
    }
    return level[0]?.id ?? 0;
  }

  #leaf(entries: readonly BoltEntry[], holdsBuckets: boolean): Node {
    const bytes = entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
    return this.#add(entries[0]?.key, bytes, pageKind.leaf, entries.length, (page, element, at) => {
      const { key, valueBytes, write } = entries[
        (element - headerBytes) / elementBytes
      ] as BoltEntry;
      const fields = [Number(holdsBuckets), at - element, key.byteLength, valueBytes];
      for (const [place, field] of fields.entries()) page.writeUInt32LE(field, element + 4 * place);
      const end = at + key.byteLength;
      page.set(key, at);
      write(page.subarray(end, end + valueBytes));
      return key.byteLength + valueBytes;
    });
  }

  #branch(children: readonly Node[]): Node {
    const bytes = children.reduce((sum, it) => sum + elementBytes + it.firstKey.byteLength, 0);
    const first = children[0]?.firstKey;
    return this.#add(first, bytes, pageKind.branch, children.length, (page, element, at) => {
      const { id, firstKey } = children[(element - headerBytes) / elementBytes] as Node;
      page.writeUInt32LE(at - element, element);
      page.writeUInt32LE(firstKey.byteLength, element + 4);
      page.writeBigUInt64LE(BigInt(id), element + 8);
      page.set(firstKey, at);
      return firstKey.byteLength;
    });
  }

  /** `put` writes one element's header, and its data at `at`. It returns the size of the data. */
  #add(
    firstKey: Uint8Array | undefined,
    bytes: number,
    kind: number,
    count: number,
    put: (page: Buffer, element: number, at: number) => number,
  ): Node {
    const id = this.end;
    const length = Math.ceil((headerBytes + bytes) / pageBytes);
    const write = (page: Buffer): void => {
      beginPage(page, id, kind, count);
      let at = headerBytes + count * elementBytes;
      for (let place = 0; place < count; place += 1)
        at += put(page, headerBytes + place * elementBytes, at);
    };
    const node = { id, firstKey: firstKey ?? new Uint8Array(0), bytes: length * pageBytes, write };
    this.end += length;
    this.nodes.push(node);
    return node;
  }
}

function sizeOf({ key, valueBytes }: BoltEntry): number {
  return elementBytes + key.byteLength + valueBytes;
}

function beginPage(page: Buffer, id: number, kind: number, count: number): Buffer {
  const overflow = page.length / pageBytes - 1;
  page.writeBigUInt64LE(BigInt(id));
  page.writeUInt16LE(kind, 8);
  page.writeUInt16LE(count, 10);
  page.writeUInt32LE(overflow, 12);
  return page;
}

/** The magic number, version, page size and flags; then five numbers, and their FNV-1a checksum. */
function metaPage(id: number, root: number, end: number): Buffer {
  const page = beginPage(Buffer.alloc(pageBytes), id, pageKind.meta, 0);
  const meta = page.subarray(headerBytes);
  for (const [at, field] of [0xed0cdaed, 2, pageBytes, 0].entries())
    meta.writeUInt32LE(field, 4 * at);
  const sequence = 0;
  const transaction = id;
  for (const [at, field] of [root, sequence, freelistPage, end, transaction].entries())
    meta.writeBigUInt64LE(BigInt(field), 16 + 8 * at);
  let sum = 0xcbf29ce484222325n;
  for (const byte of meta.subarray(0, 56))
    sum = BigInt.asUintN(64, (sum ^ BigInt(byte)) * 0x100000001b3n);
  meta.writeBigUInt64LE(sum, 56);
  return page;
}
