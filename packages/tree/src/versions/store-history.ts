import type { Transaction } from "../change.ts";
import { sizeOf } from "../history/history.ts";
import { OpenedPage } from "../history/opened-page.ts";
import type { PageCache } from "../history/page-cache.ts";
import {
  type HistoryEntry,
  type HistoryPart,
  pageBytes,
  TransactionPage,
} from "../history/transaction-page.ts";
import { isDoorRecord } from "../keys/key-path.ts";
import { dataLengthOf, type ValueStore } from "../nodes/stored-value.ts";
import { valueChangesOf } from "../values/value-change.ts";
import { heapOfPage, openPage, sealPage, type VersionPage } from "./version-page.ts";

/** The space that full pages keep, wherever values are stored, and their heap. */
export interface HistorySize {
  bytes: number;
  heapBytes: number;
}

/** What all stores of a tree share. */
export interface HistoryGround {
  readonly nodes: { readonly valueStore: ValueStore | undefined };
  readonly opened: PageCache;
  readonly total: HistorySize;
}

/** A search for one of a store's writes of keys, backwards through the indexes `(after, upTo]`. */
export interface WriteSearch {
  readonly after: number;
  readonly upTo: number;
  /** Number of later writes to pass over. */
  readonly skipped: number;
}

/** A quiet store has a small buffer, so that a thousand of them take little memory. */
const pageBytesMin = 8 * 1024;
/** A page that keeps this much of replaced values is full, since pages are dropped whole. */
const replacedBytesMax = 4 * 1024 * 1024;

/** The transactions of one store after an index, with the values that they replaced. */
export class StoreHistory implements HistorySize {
  floor: number;
  /** What has dropped the transactions up to `floor`, unless they were never kept. */
  cut: "compaction" | "bound" | undefined;
  /** The store's compaction when it was last looked up; undefined until the store has a mark. */
  compaction: number | undefined;
  bytes = 0;
  heapBytes = 0;
  /** The full pages, oldest first. */
  readonly pages: VersionPage[] = [];
  readonly #ground: HistoryGround;
  /** The page that takes the next transaction. It is never empty. */
  #open: TransactionPage | undefined;
  #replacedBytes = 0;

  constructor(ground: HistoryGround, floor: number) {
    this.#ground = ground;
    this.floor = floor;
  }

  /** Adds a transaction that changes only this store. */
  add(index: number, transaction: Transaction): void {
    const { replaced } = transaction;
    const bytes = sizeOf(transaction);
    while (this.#open?.add(transaction, index, bytes, replaced) !== true)
      this.#makeRoom(TransactionPage.roomOf(transaction, replaced));
    for (let at = 0; replaced !== undefined && at < replaced.length; at += 1)
      this.#replacedBytes += replaced[at]?.stored?.byteLength ?? 0;
    if (bytes > pageBytes || this.#replacedBytes > replacedBytesMax) this.seal();
  }

  /** The size of the keys' old revisions in the open page that a compaction has left. */
  openBytesAfter(compaction: number, root: string): number {
    return this.#open?.replacedBytesAfter(compaction, (path) => isKey(root, path)) ?? 0;
  }

  /** Makes the open page a full one. */
  seal(): void {
    const { nodes } = this.#ground;
    if (this.#open) this.append(sealPage(this.#open, this.#replacedBytes, nodes.valueStore));
    this.#dropOpen();
  }

  append(page: VersionPage): void {
    this.pages.push(page);
    this.#count(page, 1);
  }

  /** Drops the oldest full page. */
  dropFirst(cut: StoreHistory["cut"]): void {
    const page = this.pages.shift();
    if (page === undefined) return;
    this.floor = page.lastIndex;
    this.cut = cut;
    this.#ground.opened.delete(page);
    this.#count(page, -1);
  }

  /** Drops everything, and begins again after an index. */
  clear(floor: number): void {
    while (this.pages.length > 0) this.dropFirst(undefined);
    this.#dropOpen();
    this.floor = floor;
    this.cut = undefined;
  }

  /** See `ValueReader.since`. The events of a part take about as much as a page. */
  partAt(path: string, index: number, end: number): HistoryPart {
    const entries: HistoryEntry[] = [];
    let bytes = 0;
    let through = index;
    for (const opened of this.#pagesAfter(index, path)) {
      for (let place = opened.after(index); place < opened.page.count; place += 1) {
        const next = opened.page.localIndex(place);
        const isFull = bytes >= pageBytes || (place === 0 && bytes > 0);
        if (isFull && next > through) return { entries, through };
        const entry = opened.at(place);
        entries.push(entry);
        bytes = bytes + eventBytesOf(entry.transaction);
        through = next;
      }
    }
    return { entries, through: end };
  }

  /** Returns the index of a write, if the history has it. Yields after each page that it reads. */
  *findWrite(root: string, search: WriteSearch): Generator<void, number | undefined> {
    let { upTo, skipped } = search;
    // Pages may be sealed or dropped at each yield, so each round finds its page by the index.
    while (upTo > Math.max(search.after, this.floor)) {
      const at = this.pages.findLastIndex(({ lastIndex }) => lastIndex < upTo) + 1;
      const start = Math.max(search.after, this.pages[at - 1]?.lastIndex ?? this.floor);
      const page = this.pages[at];
      const whole = page?.lastIndex === upTo && start > search.after ? page : undefined;
      let count = whole?.writes;
      if (count === undefined || count > skipped) {
        const writes = this.#writesIn(page, root).filter((it) => it > start && it <= upTo);
        if (writes.length > skipped) return writes.at(-1 - skipped);
        count = writes.length;
        if (whole) whole.writes = count;
        yield;
      }
      skipped -= count;
      upTo = start;
    }
    return undefined;
  }

  /** The indexes at which keys were written in a full page, or else in the open one. */
  #writesIn(full: VersionPage | undefined, root: string): readonly number[] {
    const { opened } = this.#ground;
    const open = this.#open;
    const page = full
      ? opened.get(full, () => new OpenedPage(openPage(full)))
      : open && opened.get(open, () => new OpenedPage(open));
    const writes = new Set<number>();
    for (let place = 0; page !== undefined && place < page.page.count; place += 1) {
      const { index, transaction } = page.at(place);
      // The removal of an empty directory changes no value, and no client has seen its revision.
      const changes = valueChangesOf(transaction, root) ?? transaction.changes;
      if (changes.some(({ path }) => isKey(root, path))) writes.add(index);
    }
    return [...writes];
  }

  *#pagesAfter(index: number, path: string): Generator<OpenedPage> {
    const { pages } = this;
    const { opened } = this.#ground;
    const open = this.#open;
    for (const page of pages.slice(pages.findLastIndex((it) => it.lastIndex <= index) + 1)) {
      if (page.paths?.mayHave(path) === false) continue;
      yield opened.get(page, () => new OpenedPage(openPage(page)));
    }
    if (open !== undefined) yield opened.get(open, () => new OpenedPage(open));
  }

  /** Enlarges the open page, or begins one with room for `bytes`. */
  #makeRoom(bytes: number): void {
    const full = this.#open;
    if (full !== undefined && full.capacityBytes < pageBytes)
      return full.grow(Math.min(2 * full.capacityBytes, pageBytes));
    this.seal();
    const capacity = Math.max(full ? pageBytes : pageBytesMin, bytes);
    this.#open =
      full?.capacityBytes === capacity ? full : new TransactionPage(new Uint8Array(capacity));
  }

  #dropOpen(): void {
    if (this.#open === undefined) return;
    this.#ground.opened.delete(this.#open);
    this.#open.clear();
    this.#open = undefined;
    this.#replacedBytes = 0;
  }

  #count(page: VersionPage, sign: 1 | -1): void {
    for (const size of [this, this.#ground.total]) {
      size.bytes += sign * page.bytes;
      size.heapBytes += sign * heapOfPage(page);
    }
  }
}

function isKey(root: string, path: string): boolean {
  return path.startsWith(`${root}/`) && !isDoorRecord(root, path);
}

/** The size of a transaction's events, with their stored values. */
function eventBytesOf({ changes, replaced = [] }: Transaction): number {
  let bytes = 0;
  for (const list of [changes, replaced]) for (const it of list) bytes += 128 + dataLengthOf(it);
  return bytes;
}
