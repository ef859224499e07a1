import { nullData } from "@meridian/merge";
import { type ArchivedValue, archivedValue, restoredValue } from "./archived-value.ts";
import type { Change, Position, Stamp, Transaction } from "../change.ts";
import type { ArchivedPage, PageCopy } from "./page-archive.ts";
import { PathFilter } from "../nodes/path-filter.ts";
import type { AccessList } from "../nodes/access-list.ts";
import type { CreateMode, FormerZxids, Revisions, Stat } from "../nodes/stat.ts";
import { type StoredValue, withStored } from "../nodes/stored-value.ts";
import { nothing, type Traits } from "../nodes/znode.ts";

/** Transactions that follow an index. */
export interface HistoryPart {
  readonly entries: readonly HistoryEntry[];
  /** The local index after which the next part starts. */
  readonly through: number;
}

/** For each change of a transaction, the stored value that has the same data, if one has. */
export type Originals = readonly (StoredValue | undefined)[];

/** Size of a page. A larger transaction gets a page of its own. */
export const pageBytes: number = 256 * 1024;
/**
 * The size in the history, without data, at which a page is full. Paths and access control lists
 * take no room in its buffer, but a reader has all of them in the heap.
 */
const heapBytesMax = 1024 * 1024;

/**
 * Number of numeric fields in a transaction's header. The fields of its changes follow the header.
 */
const headLength = 6;
const changeLength = 15;

const kinds: readonly Change["kind"][] = ["created", "changed", "deleted"];
/**
 * A pseudo-kind for the state of a node before the transaction. These records follow the
 * transaction's changes.
 */
const replacedKind = 3;
const modes: readonly CreateMode[] = [
  "persistent",
  "ephemeral",
  "persistent-sequential",
  "ephemeral-sequential",
  "container",
  "ttl",
  "ttl-sequential",
  "value",
];

/**
 * Rarely used fields of a change. They apply to eventual zones, nodes with an access control list,
 * ephemeral nodes and keys that have moved, and parents that have skipped sequence numbers.
 */
interface MergeTraits extends Omit<Traits, "mode" | "ttlMs" | "aversion" | "owner"> {
  readonly origin: string | undefined;
  readonly sequenceOffset: number;
}

/** Flag added to the first numeric field of a change with null data. */
const nullFlag = 1024;
/** Added to that field, times its place in `values` from 1 on, for a change with stored data. */
const storedUnit = 2 * nullFlag;

const noChanges: readonly Change[] = [];
const noTraits: Partial<MergeTraits> = {};

/** Each transaction has three start offsets: into the numbers, the strings and the traits. */
const startLength = 3;

/** The traits as a tuple, in the form that an archive stores. */
type TraitsText = readonly [
  Stamp | null,
  string | null,
  (readonly [string, number])[] | null,
  (ArchivedValue | null)?,
  (AccessList | null)?,
  (number | null)?,
  (Revisions | null)?,
  FormerZxids?,
];

/** A transaction with its index in the local history. */
export interface HistoryEntry {
  /** Local log index at which the transaction was applied. Several transactions may share one. */
  readonly index: number;
  readonly transaction: Transaction;
}

/** The transaction metadata that a page provides without decoding the transaction. */
export interface TransactionHead {
  readonly origin: string;
  readonly incarnation: number;
  readonly index: number;
  readonly localIndex: number;
  readonly bytes: number;
}

/** The page metadata that is available without decoding its transactions. */
export interface PageSummary {
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** Total accounted size of the page's transactions. */
  readonly bytes: number;
  /** Last position of each cluster and incarnation. */
  readonly ends: readonly Position[];
  /** Filter of the changed paths. */
  readonly paths: PathFilter;
}

/**
 * Stores transactions in one buffer, with numbers and data growing towards each other from opposite
 * ends. The garbage collector sees one object instead of thousands, and the buffer is reused. The
 * path strings are shared with the nodes. A store's pages are part of the stored format.
 */
export class TransactionPage {
  /** The stored data that its changes refer to. It is not archived with the page. */
  values: StoredValue[] = [];
  #numbers: Float64Array;
  #bytes: Uint8Array;
  readonly #texts: string[] = [];
  readonly #traits: MergeTraits[] = [];
  readonly #starts: number[] = [];
  /** The offsets count from the end. */
  #copies: PageCopy[] = [];
  #numbersEnd = 0;
  #bytesStart: number;
  /** The sum of the transactions' sizes in the history. */
  #accountedBytes = 0;
  /** Whether the page accepts no more transactions. */
  #isFixed = false;

  /**
   * Creates a page in `bytes`, which must be 8-byte aligned within its buffer and have room for at
   * least one transaction.
   */
  constructor(bytes: Uint8Array = new Uint8Array(pageBytes)) {
    const { buffer, byteOffset, byteLength } = bytes;
    this.#numbers = new Float64Array(buffer, byteOffset, Math.floor(byteLength / 8));
    this.#bytes = bytes;
    this.#bytesStart = byteLength;
  }

  /** Restores an archived page. It accepts no more transactions. */
  static restored({ bytes, text }: ArchivedPage): TransactionPage {
    const page = new TransactionPage(bytes);
    const [texts, traits, offsets] = JSON.parse(text) as [string[], TraitsText[], number[]?];
    for (const one of texts) page.#texts.push(one);
    for (const [stamp, origin, vector, merged, acl, fencingToken, revisions, former] of traits) {
      page.#traits.push({
        stamp: stamp ?? undefined,
        origin: origin ?? undefined,
        vector: vector === null ? undefined : new Map(vector),
        merged: merged === undefined || merged === null ? undefined : restoredValue(merged),
        acl: acl ?? undefined,
        fencingToken: fencingToken ?? undefined,
        revisions: revisions ?? undefined,
        former,
        sequenceOffset: offsets?.[page.#traits.length] ?? 0,
      });
    }
    page.#findStarts();
    page.#isFixed = true;
    return page;
  }

  /** Returns the number of bytes that a transaction occupies in a page. */
  static roomOf({ changes }: Transaction, replaced: readonly Change[] = noChanges): number {
    let bytes = headLength * 8;
    for (let at = 0; at < changes.length + replaced.length; at += 1) {
      const it = (at < changes.length ? changes[at] : replaced[at - changes.length]) as Change;
      bytes += changeLength * 8 + (it.stored ? 0 : it.data.byteLength);
    }
    return bytes;
  }

  /** Number of transactions in the page. */
  get count(): number {
    return this.#starts.length / startLength;
  }

  /** The page as an archive takes it. The bytes are valid until the page changes. */
  archived(): [bytes: readonly Uint8Array[], text: string] {
    const traits = this.#traits.map((trait): TraitsText => {
      const { stamp, origin, vector, merged, acl, fencingToken, revisions, former } = trait;
      const seen = vector === undefined ? null : [...vector];
      const known = [stamp ?? null, origin ?? null, seen] as const;
      const value = merged === undefined ? null : archivedValue(merged);
      const all = [...known, value, acl ?? null, fencingToken ?? null] as const;
      if (former) return [...all, revisions ?? null, former];
      if (revisions) return [...all, revisions];
      if (fencingToken !== undefined) return [...known, value, acl ?? null, fencingToken];
      if (acl !== undefined) return [...known, value, acl];
      return value === null ? known : [...known, value];
    });
    const numbers = this.#bytes.subarray(0, this.#numbersEnd * 8);
    const data = this.#bytes.subarray(this.#bytesStart);
    // Earlier releases ignore the third list.
    const offsets = this.#traits.map(({ sequenceOffset }) => sequenceOffset);
    const lists = [this.#texts, traits, ...(offsets.some(Boolean) ? [offsets] : [])];
    return [[numbers, data], JSON.stringify(lists)];
  }

  /** The copies of stored values within the bytes of `archived`. */
  copies(): readonly PageCopy[] {
    const end = this.#numbersEnd * 8 + this.#bytes.byteLength - this.#bytesStart;
    return this.#copies.map(({ at, value }) => ({ at: end - at, value })).reverse();
  }

  /** Notes which data of the transaction that was added last is a copy. */
  noteCopies(originals: Originals): void {
    const first = (this.#starts.at(-startLength) ?? 0) + headLength;
    for (const [each, value] of originals.entries())
      if (value) this.#copies.push({ at: this.#number(first + each * changeLength + 13), value });
  }

  /** Whether the page takes more of the heap than a usual one, once it is decoded. */
  get isHeavy(): boolean {
    return this.textBytes > heapBytesMax;
  }

  /** Estimates the size of all but the data, which `archived` returns as text. */
  get textBytes(): number {
    return this.#accountedBytes - (this.#bytes.byteLength - this.#bytesStart);
  }

  /** Size of the buffer, including the part that is still free. */
  get capacityBytes(): number {
    return this.#bytes.byteLength;
  }

  /**
   * Adds a transaction with its local index and its size in the history. Returns false if there is
   * no room. Of the values that it replaced, the page keeps only `replaced`.
   */
  add(
    transaction: Transaction,
    localIndex: number,
    bytes: number,
    replaced: readonly Change[] = noChanges,
  ): boolean {
    const room = this.#bytesStart - this.#numbersEnd * 8;
    if (TransactionPage.roomOf(transaction, replaced) > room || this.isHeavy) return false;
    this.#accountedBytes += bytes;
    const { index, origin, incarnation, timeMs, changes } = transaction;
    this.#starts.push(this.#numbersEnd, this.#texts.length, this.#traits.length);
    const numbers = this.#numbers;
    let at = this.#numbersEnd;
    numbers[at] = index;
    numbers[at + 1] = localIndex;
    numbers[at + 2] = incarnation;
    numbers[at + 3] = timeMs;
    numbers[at + 4] = changes.length + replaced.length;
    numbers[at + 5] = bytes;
    at += headLength;
    this.#texts.push(origin);
    for (let each = 0; each < changes.length; each += 1, at += changeLength) {
      const change = changes[each] as Change;
      this.#addChange(change, at, kinds.indexOf(change.kind));
    }
    for (let each = 0; each < replaced.length; each += 1, at += changeLength)
      this.#addChange(replaced[each] as Change, at, replacedKind);
    this.#numbersEnd = at;
    return true;
  }

  /** Moves to a larger buffer. The offsets of data count from the end, and so stay valid. */
  grow(capacityBytes: number): void {
    const bytes = new Uint8Array(capacityBytes);
    const added = capacityBytes - this.capacityBytes;
    bytes.set(this.#bytes.subarray(0, this.#numbersEnd * 8));
    bytes.set(this.#bytes.subarray(this.#bytesStart), this.#bytesStart + added);
    this.#numbers = new Float64Array(bytes.buffer, 0, Math.floor(capacityBytes / 8));
    this.#bytes = bytes;
    this.#bytesStart += added;
  }

  #addChange(change: Change, at: number, kind: number): void {
    const { path, stored, stat, mode, ttlMs, stamp, merged, acl, sequenceOffset = 0 } = change;
    const data = stored === undefined ? change.data : nothing;
    const numbers = this.#numbers;
    const { origin, vector, fencingToken, revisions, former } = stat;
    const isMerged = (stamp ?? origin ?? vector) !== undefined;
    const hasTraits =
      isMerged ||
      sequenceOffset !== 0 ||
      (acl ?? fencingToken ?? revisions ?? former) !== undefined;
    this.#texts.push(path);
    if (hasTraits)
      this.#traits.push({
        stamp,
        origin,
        vector,
        merged,
        acl,
        fencingToken,
        revisions,
        former,
        sequenceOffset,
      });
    this.#bytesStart -= data.byteLength;
    if (data.byteLength > 0) this.#bytes.set(data, this.#bytesStart);
    numbers[at] = (modes.indexOf(mode) * 4 + kind) * 2 + (hasTraits ? 1 : 0);
    if (data === nullData) numbers[at] += nullFlag;
    if (stored !== undefined) numbers[at] += storedUnit * this.values.push(stored);
    numbers[at + 1] = stat.czxid;
    numbers[at + 2] = stat.mzxid;
    numbers[at + 3] = stat.pzxid;
    numbers[at + 4] = stat.ctimeMs;
    numbers[at + 5] = stat.mtimeMs;
    numbers[at + 6] = stat.version;
    numbers[at + 7] = stat.cversion;
    numbers[at + 8] = stat.aversion;
    numbers[at + 9] = stat.ephemeralOwner;
    numbers[at + 10] = stat.dataLength;
    numbers[at + 11] = stat.numChildren;
    numbers[at + 12] = ttlMs;
    // The offset counts from the end, so that it stays valid in an archived page, which is trimmed.
    numbers[at + 13] = this.#bytes.byteLength - this.#bytesStart;
    numbers[at + 14] = data.byteLength;
  }

  head(place: number): TransactionHead {
    const at = this.#starts[place * startLength] ?? 0;
    return {
      origin: this.#texts[this.#starts[place * startLength + 1] ?? 0] ?? "",
      incarnation: this.#number(at + 2),
      index: this.#number(at),
      localIndex: this.#number(at + 1),
      bytes: this.#number(at + 5),
    };
  }

  localIndex(place: number): number {
    return this.#number((this.#starts[place * startLength] ?? 0) + 1);
  }

  /** The size of the paths and data that the transactions after a local index have replaced. */
  replacedBytesAfter(index: number, isCounted: (path: string) => boolean): number {
    let bytes = 0;
    for (let place = this.count - 1; place >= 0 && this.localIndex(place) > index; place -= 1) {
      const head = this.#starts[place * startLength] ?? 0;
      const firstPath = (this.#starts[place * startLength + 1] ?? 0) + 1;
      for (let each = 0; each < this.#number(head + 4); each += 1) {
        const at = head + headLength + each * changeLength;
        const path = this.#texts[firstPath + each] ?? "";
        if (this.#isReplaced(at) && isCounted(path)) bytes += path.length + this.#number(at + 10);
      }
    }
    return bytes;
  }

  /** Summarises a full page. */
  summary(): PageSummary {
    const ends: { cluster: string; incarnation: number; index: number }[] = [];
    const paths = new PathFilter();
    // Nearly all transactions come from the same cluster as the one before.
    let end = { cluster: "", incarnation: 0, index: 0 };
    for (let start = 0; start < this.#starts.length; start += startLength) {
      const at = this.#starts[start] ?? 0;
      const cluster = this.#texts[this.#starts[start + 1] ?? 0] ?? "";
      const incarnation = this.#number(at + 2);
      if (end.cluster !== cluster || end.incarnation !== incarnation) {
        const known = ends.find((one) => {
          return one.cluster === cluster && one.incarnation === incarnation;
        });
        end = known ?? { cluster, incarnation, index: 0 };
        if (known === undefined) ends.push(end);
      }
      // Snapshot parts have index 0, since they have no position in their origin's history.
      end.index = Math.max(end.index, this.#number(at));
    }
    // The strings include cluster names. These are harmless in the filter, since no search looks
    // for them.
    for (const text of this.#texts) paths.add(text);
    const lastIndex = this.localIndex(this.count - 1);
    return { firstIndex: this.localIndex(0), lastIndex, bytes: this.#accountedBytes, ends, paths };
  }

  /**
   * The transactions in `[from, to)`. Their data is copied into one shared buffer, because the page
   * will be reused.
   */
  entries(from: number, to: number = this.count): HistoryEntry[] {
    const begin = this.#dataEnd(to) ?? this.#bytesStart;
    const end = this.#dataEnd(from);
    const copy = this.#isFixed ? this.#bytes.subarray(begin, end) : this.#bytes.slice(begin, end);
    return Array.from({ length: to - from }, (_, at) => {
      const place = from + at;
      return { index: this.localIndex(place), transaction: this.#read(place, copy, begin) };
    });
  }

  /** Empties the page for reuse. */
  clear(): void {
    this.values = [];
    this.#copies = [];
    this.#texts.length = 0;
    this.#traits.length = 0;
    this.#starts.length = 0;
    this.#numbersEnd = 0;
    this.#accountedBytes = 0;
    this.#bytesStart = this.#bytes.byteLength;
  }

  /** Computes each transaction's start offsets from the stored counts. */
  #findStarts(): void {
    let at = 0;
    let text = 0;
    let trait = 0;
    while (text < this.#texts.length) {
      this.#starts.push(at, text, trait);
      const count = this.#number(at + 4);
      this.#accountedBytes += this.#number(at + 5);
      at += headLength;
      for (let each = 0; each < count; each += 1) {
        trait += this.#number(at) % 2;
        at += changeLength;
      }
      text += 1 + count;
    }
    this.#numbersEnd = at;
    this.#bytesStart = at * 8;
  }

  /**
   * Returns the end offset of a transaction's data, or undefined if it has no changes. The data of
   * earlier transactions follows it.
   */
  #dataEnd(place: number): number | undefined {
    const at = this.#starts[place * startLength] ?? this.#numbersEnd;
    if (at >= this.#numbersEnd || this.#number(at + 4) === 0) return undefined;
    const first = at + headLength;
    return this.#bytes.byteLength - this.#number(first + 13) + this.#number(first + 14);
  }

  #isReplaced(at: number): boolean {
    return Math.floor(this.#number(at) / 2) % 4 === replacedKind;
  }

  #number(at: number): number {
    return this.#numbers[at] ?? 0;
  }

  /** Decodes a transaction. `bytes` begins at offset `from` of the page's bytes. */
  #read(place: number, bytes: Uint8Array, from: number): Transaction {
    const start = place * startLength;
    let at = this.#starts[start] ?? 0;
    let text = this.#starts[start + 1] ?? 0;
    let trait = this.#starts[start + 2] ?? 0;
    const index = this.#number(at);
    const incarnation = this.#number(at + 2);
    const timeMs = this.#number(at + 3);
    const count = this.#number(at + 4);
    const origin = this.#texts[text] ?? "";
    at += headLength;
    const changes: Change[] = [];
    let replaced: Change[] | undefined;
    for (let each = 0; each < count; each += 1) {
      text += 1;
      const traits = this.#number(at) % 2 === 1 ? this.#traits[trait] : undefined;
      if (traits !== undefined) trait += 1;
      const begin = this.#bytes.byteLength - this.#number(at + 13) - from;
      const isNull = this.#number(at) % storedUnit >= nullFlag;
      const data = isNull ? nullData : bytes.subarray(begin, begin + this.#number(at + 14));
      const list = this.#isReplaced(at) ? (replaced ??= []) : changes;
      const change = this.#change(at, this.#texts[text] ?? "", data, traits);
      const stored = Math.floor(this.#number(at) / storedUnit);
      list.push(stored === 0 ? change : withStored(change, this.values[stored - 1]));
      at += changeLength;
    }
    if (replaced !== undefined) return { index, origin, incarnation, timeMs, changes, replaced };
    return { index, origin, incarnation, timeMs, changes };
  }

  #change(at: number, path: string, data: Uint8Array, traits: MergeTraits | undefined): Change {
    const flags = Math.floor((this.#number(at) % nullFlag) / 2);
    const kind = kinds[flags % 4] ?? "changed";
    const mode = modes[Math.floor(flags / 4)] ?? "persistent";
    const stat = this.#stat(at, traits);
    const ttlMs = this.#number(at + 12);
    // List the fields explicitly, because an object spread would be several times slower.
    if (traits === undefined) return { kind, path, data, stat, mode, ttlMs };
    const { acl, stamp, merged, sequenceOffset } = traits;
    if (sequenceOffset !== 0)
      return { kind, path, data, stat, mode, ttlMs, sequenceOffset, ...(acl && { acl }) };
    if (acl !== undefined) return { kind, path, data, stat, mode, ttlMs, acl };
    if (stamp === undefined) return { kind, path, data, stat, mode, ttlMs };
    if (merged === undefined) return { kind, path, data, stat, mode, ttlMs, stamp };
    return { kind, path, data, stat, mode, ttlMs, stamp, merged };
  }

  #stat(at: number, traits: MergeTraits | undefined): Stat {
    const { origin, vector, fencingToken, revisions, former } = traits ?? noTraits;
    if (origin !== undefined && vector !== undefined && fencingToken === undefined) {
      return {
        czxid: this.#number(at + 1),
        mzxid: this.#number(at + 2),
        pzxid: this.#number(at + 3),
        ctimeMs: this.#number(at + 4),
        mtimeMs: this.#number(at + 5),
        version: this.#number(at + 6),
        cversion: this.#number(at + 7),
        aversion: this.#number(at + 8),
        ephemeralOwner: this.#number(at + 9),
        dataLength: this.#number(at + 10),
        numChildren: this.#number(at + 11),
        origin,
        vector,
      };
    }
    const stat: Stat = {
      czxid: this.#number(at + 1),
      mzxid: this.#number(at + 2),
      pzxid: this.#number(at + 3),
      ctimeMs: this.#number(at + 4),
      mtimeMs: this.#number(at + 5),
      version: this.#number(at + 6),
      cversion: this.#number(at + 7),
      aversion: this.#number(at + 8),
      ephemeralOwner: this.#number(at + 9),
      dataLength: this.#number(at + 10),
      numChildren: this.#number(at + 11),
    };
    if (traits === undefined) return stat;
    return {
      ...stat,
      ...(fencingToken === undefined ? {} : { fencingToken }),
      ...(revisions === undefined ? {} : { revisions }),
      ...(former === undefined ? {} : { former }),
      ...(origin === undefined ? {} : { origin }),
      ...(vector === undefined ? {} : { vector }),
    };
  }
}
