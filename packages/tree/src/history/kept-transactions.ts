import { isWithin } from "@meridian/zones";
import { ArchivedPages } from "./archived-pages.ts";
import type { Change, Position, Transaction } from "../change.ts";
import { OpenedPage } from "./opened-page.ts";
import { PageCache } from "./page-cache.ts";
import type { PageArchive } from "./page-archive.ts";
import {
  type HistoryEntry,
  type Originals,
  pageBytes,
  type PageSummary,
  type TransactionHead,
  TransactionPage,
} from "./transaction-page.ts";

/**
 * Maximum number of transactions kept as objects. The newest are not encoded, since many consumers
 * are about to read them.
 */
const recentTransactionsMax = 1_024;
const recentBytesMax = 1024 * 1024;

/** A transaction that is still kept as its original object. */
interface Recent extends HistoryEntry {
  readonly bytes: number;
  readonly originals: Originals | undefined;
}

/** A run of consecutive transactions. */
export interface KeptPart {
  readonly entries: readonly HistoryEntry[];
  /** Sequence number of the next transaction. */
  readonly next: number;
}

/**
 * The size of a large page is a multiple of this, so that the page can be reused for a value of
 * similar size.
 */
const stepBytes = 64 * 1024;
/** Maximum size of a page that is kept for reuse. */
const freeBytesMax = 4 * 1024 * 1024;

interface PlacedPage {
  readonly page: TransactionPage;
  /** Sequence number of the page's first transaction. */
  readonly first: number;
  /** Made by the first search, for the page's first `count` transactions. */
  known?: { readonly count: number; readonly summary: PageSummary };
}

/**
 * Stores consecutive transactions, each identified by a sequence number (`place`). The newest are
 * kept as objects. Older ones are encoded into pages, and a page is reused once all of its
 * transactions are dropped. The oldest pages may move to an archive.
 *
 * Objects that live as long as a history are the most expensive kind: the garbage collector copies
 * each one twice, marks it, and frees it only in a full collection.
 */
export class KeptTransactions {
  /** The recent transactions, indexed by sequence number modulo the array's length. */
  readonly #recent: (Recent | undefined)[];
  #recentFirst = 0;
  #recentBytes = 0;
  /** Pages in ascending order. The first may have been partly dropped. */
  #pages: PlacedPage[] = [];
  /** An empty page for reuse. */
  #free: TransactionPage | undefined;
  readonly #archived: ArchivedPages | undefined;
  /** Sequence number of the oldest transaction in memory. */
  #first = 0;
  #end = 0;
  readonly #opened = new PageCache();
  /** The local index of the newest transaction in a page. Pages lack `Transaction.replaced`. */
  encodedIndex = 0;

  /** Creates a list that holds at most `transactionsMax` transactions in memory. */
  constructor(transactionsMax: number, archive?: PageArchive) {
    this.#archived = archive && new ArchivedPages(archive, this.#opened);
    // Even a short history is mostly encoded, so that it behaves like a long one.
    const recentMax = Math.min(recentTransactionsMax, Math.ceil(transactionsMax / 4));
    this.#recent = Array.from<Recent | undefined>({ length: recentMax });
  }

  /** Sequence number of the oldest transaction. */
  get first(): number {
    return this.#archived?.first ?? this.#first;
  }

  /** Sequence number of the next transaction to be added. */
  get end(): number {
    return this.#end;
  }

  /** Number of transactions in memory. */
  get heldCount(): number {
    return this.#end - this.#first;
  }

  /** Capacity of all pages in bytes, including their unused parts. */
  get heldBytes(): number {
    return [...this.#pages.map(({ page }) => page), this.#free].reduce((sum, page) => {
      return sum + (page?.capacityBytes ?? 0);
    }, 0);
  }

  /** Adds a transaction whose accounted size is `bytes`. */
  add(transaction: Transaction, index: number, bytes: number, originals?: Originals): void {
    this.#opened.shed();
    if (this.#end - this.#recentFirst === this.#recent.length) this.#writeDown();
    this.#recent[this.#end % this.#recent.length] = { transaction, index, bytes, originals };
    this.#end += 1;
    this.#recentBytes += bytes;
    while (this.#recentBytes > recentBytesMax) this.#writeDown();
  }

  /**
   * Returns the local index of a transaction. `place` must be in memory, or be the `next` value
   * that `read` returned.
   */
  localIndex(place: number): number {
    if (place < this.#first) return this.#archived?.localIndex(place) ?? 0;
    const recent = this.#recentAt(place);
    if (recent !== undefined) return recent.index;
    const { page, first } = this.#pageOf(place);
    return page.localIndex(place - first);
  }

  /** Returns a sequence number at or shortly before the first transaction after a local index. */
  after(index: number): number {
    let low = this.#first;
    let high = this.#end;
    // Usually there are few or no later transactions.
    if (low < high && this.localIndex(high - 1) <= index) return high;
    if (low === high || this.localIndex(low) > index) return this.#archived?.after(index) ?? low;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.localIndex(middle) <= index) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * Skips transactions that change nothing at or below `path`, as `ArchivedPages.seek` does. So a
   * watch of a quiet path resumes in one step, however much was written elsewhere.
   */
  seek(from: number, path: string, ends: Map<string, Position>): number {
    let place = Math.max(from, this.first);
    if (place < this.#first) place = this.#archived?.seek(place, path, ends) ?? place;
    if (place < this.#first || path === "/") return place;
    while (place < this.#recentFirst) {
      const placed = this.#pageOf(place);
      const summary = summaryOf(placed);
      if (summary.paths.mayHave(path)) return place;
      for (const end of summary.ends) if (end.index > 0) ends.set(end.cluster, end);
      place = placed.first + placed.page.count;
    }
    return this.#seekRecent(place, path, ends);
  }

  #seekRecent(from: number, path: string, ends: Map<string, Position>): number {
    const isThere = (change: Change): boolean => isWithin(change.path, path);
    for (let place = from; place < this.#end; place += 1) {
      const { transaction } = this.#recentAt(place) ?? {};
      if (transaction === undefined) return place;
      const { origin: cluster, incarnation, index, changes, replaced } = transaction;
      if (changes.some(isThere) || replaced?.some(isThere) === true) return place;
      if (index > 0) ends.set(cluster, { cluster, incarnation, index });
    }
    return Math.max(from, this.#end);
  }

  /**
   * Returns transactions starting at `from`: either some from one page, or all that are not yet in
   * a page. Returns undefined if the archive has lost them.
   */
  read(from: number): KeptPart | undefined {
    const place = Math.max(from, this.first);
    const entries = this.#entriesFrom(place);
    return entries && { entries, next: place + entries.length };
  }

  #entriesFrom(place: number): readonly HistoryEntry[] | undefined {
    if (place < this.#first) return this.#archived?.read(place);
    if (place < this.#recentFirst) return this.#open(place);
    const entries: HistoryEntry[] = [];
    for (let at = place; at < this.#end; at += 1) {
      const recent = this.#recentAt(at);
      if (recent !== undefined) entries.push(recent);
    }
    return entries;
  }

  /**
   * Moves the oldest page in memory to the archive. Returns undefined if there is no page or no
   * archive.
   */
  archive(): PageSummary | undefined {
    if (this.#archived === undefined || this.#first === this.#end) return undefined;
    if (this.#pages.length === 0) this.#writeDown();
    const [oldest] = this.#pages;
    if (oldest === undefined) return undefined;
    const summary = this.#archived.add(oldest.page, oldest.first);
    this.#first += oldest.page.count;
    this.#recycle(oldest.page);
    return summary;
  }

  /** Removes a page that the archive has lost or, if `must` is set, the oldest archived page. */
  dropArchived(must: boolean): PageSummary | undefined {
    return must ? this.#archived?.drop() : this.#archived?.takeLost();
  }

  /** Drops the oldest transaction in memory. Returns undefined if there is none. */
  drop(): TransactionHead | undefined {
    if (this.#first === this.#end) return undefined;
    if (this.#first === this.#recentFirst) this.#writeDown();
    const { page, first } = this.#pageOf(this.#first);
    const at = this.#first - first;
    const dropped = page.head(at);
    this.#first += 1;
    if (at + 1 === page.count) this.#recycle(page);
    return dropped;
  }

  /** Discards all transactions. Sequence numbers keep increasing. */
  clear(): void {
    this.#recent.fill(undefined);
    this.#recentFirst = this.#end;
    this.#recentBytes = 0;
    this.#first = this.#end;
    this.#pages = [];
    this.#opened.clear();
    this.#archived?.clear();
  }

  #recentAt(place: number): Recent | undefined {
    return place < this.#recentFirst ? undefined : this.#recent[place % this.#recent.length];
  }

  /** Encodes the oldest transaction that is still an object into a page. */
  #writeDown(): void {
    const slot = this.#recentFirst % this.#recent.length;
    const oldest = this.#recent[slot];
    if (oldest === undefined) return;
    const { transaction, index, bytes, originals } = oldest;
    this.encodedIndex = index;
    if (this.#pages.at(-1)?.page.add(transaction, index, bytes) !== true) {
      const page = this.#emptyPage(TransactionPage.roomOf(transaction));
      page.add(transaction, index, bytes);
      this.#pages.push({ page, first: this.#recentFirst });
    }
    if (originals !== undefined) this.#pages.at(-1)?.page.noteCopies(originals);
    this.#recent[slot] = undefined;
    this.#recentFirst += 1;
    this.#recentBytes -= bytes;
  }

  #emptyPage(bytes: number): TransactionPage {
    const capacityBytes = Math.max(pageBytes, Math.ceil(bytes / stepBytes) * stepBytes);
    const free = this.#free;
    this.#free = undefined;
    if (free?.capacityBytes === capacityBytes) return free;
    return new TransactionPage(new Uint8Array(capacityBytes));
  }

  /** Removes the first page, whose transactions have all been dropped, and keeps it for reuse. */
  #recycle(page: TransactionPage): void {
    this.#opened.delete(page);
    this.#pages.shift();
    page.clear();
    if (page.capacityBytes <= freeBytesMax) this.#free = page;
  }

  /** Finds the page that contains `place`, by binary search. */
  #pageOf(place: number): PlacedPage {
    let low = 0;
    let high = this.#pages.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#pages[middle]?.first ?? Infinity) <= place) low = middle + 1;
      else high = middle;
    }
    const found = this.#pages[low - 1];
    if (found === undefined) throw new Error(`no transaction is stored at ${place}`);
    return found;
  }

  /** Decodes the next transactions in the page that contains `place`. */
  #open(place: number): readonly HistoryEntry[] {
    const { page, first } = this.#pageOf(place);
    return this.#opened.get(page, () => new OpenedPage(page)).read(place - first);
  }
}

function summaryOf(placed: PlacedPage): PageSummary {
  const { page } = placed;
  if (placed.known?.count !== page.count)
    placed.known = { count: page.count, summary: page.summary() };
  return placed.known.summary;
}
