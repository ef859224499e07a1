import type { Position } from "../change.ts";
import type { PageArchive } from "./page-archive.ts";
import type { PageCache } from "./page-cache.ts";
import { OpenedPage } from "./opened-page.ts";
import { type HistoryEntry, type PageSummary, TransactionPage } from "./transaction-page.ts";

/** A string has at most 512 MiB. No leader admits such a write, but a log may already have one. */
const textBytesMax = 256 * 1024 * 1024;
/** The number of a page that no archive has. */
const lost = -1;

/** A page in the archive. */
interface Archived {
  readonly summary: PageSummary;
  /** Number that the archive assigned to the page. */
  readonly number: number;
  /** Sequence numbers of the page's transactions: the half-open range [first, end). */
  readonly first: number;
  readonly end: number;
}

/** The archived pages of a history, oldest first, with a summary of each in memory. */
export class ArchivedPages {
  readonly #archive: PageArchive;
  #pages: Archived[] = [];
  /**
   * The lowest readable page number. Earlier pages could not be read, even if the archive still
   * lists them.
   */
  #readableFrom = 0;
  readonly #opened: PageCache;

  constructor(archive: PageArchive, opened: PageCache) {
    this.#opened = opened;
    this.#archive = archive;
  }

  /** Sequence number of the oldest transaction, or undefined if there is none. */
  get first(): number | undefined {
    return this.#pages[0]?.first;
  }

  /**
   * Archives a page whose first transaction has sequence number `first`. The caller may reuse the
   * page. One whose text is too long counts as lost.
   */
  add(page: TransactionPage, first: number): PageSummary {
    const summary = page.summary();
    const fits = page.textBytes <= textBytesMax;
    if (!fits) this.#pages = this.#pages.map((earlier) => ({ ...earlier, number: lost }));
    const number = fits ? this.#archive.add(...page.archived(), page.copies()) : lost;
    this.#pages.push({ summary, number, first, end: first + page.count });
    return summary;
  }

  /** Removes the oldest page if it is lost. When a page is lost, so are all pages before it. */
  takeLost(): PageSummary | undefined {
    const first = Math.max(this.#archive.first, this.#readableFrom);
    const [oldest] = this.#pages;
    return oldest !== undefined && oldest.number < first ? this.drop() : undefined;
  }

  /** Drops the oldest page. */
  drop(): PageSummary | undefined {
    const dropped = this.#pages.shift();
    if (dropped !== undefined) this.#opened.delete(dropped);
    return dropped?.summary;
  }

  /**
   * Returns the sequence number of the first transaction after a local index, or undefined if there
   * is none.
   */
  after(index: number): number | undefined {
    const page = this.#find(({ summary }) => summary.lastIndex > index);
    if (page === undefined || page.summary.firstIndex > index) return page?.first;
    return page.first + (this.#open(page)?.after(index) ?? 0);
  }

  /**
   * Returns the local index of the transaction at `place`, which `read` must already have reached.
   */
  localIndex(place: number): number {
    const page = this.#find(({ end }) => end > place);
    if (page === undefined) return 0;
    if (page.first === place) return page.summary.firstIndex;
    return this.#open(page)?.page.localIndex(place - page.first) ?? 0;
  }

  /**
   * Returns the first sequence number at or after `place` whose page may contain a change at or
   * below `path`. For skipped pages, each cluster's last position is recorded in `ends`.
   */
  seek(place: number, path: string, ends: Map<string, Position>): number {
    let next = place;
    for (let at = this.#indexOf(({ end }) => end > place); ; at += 1) {
      const page = this.#pages[at];
      if (page === undefined || page.summary.paths.mayHave(path)) return next;
      for (const end of page.summary.ends) ends.set(end.cluster, end);
      next = page.end;
    }
  }

  /**
   * Returns transactions from a single page, starting at `place`, or undefined if the page is lost.
   */
  read(place: number): readonly HistoryEntry[] | undefined {
    const page = this.#find(({ end }) => end > place);
    if (page === undefined) return undefined;
    return this.#open(page)?.read(place - page.first);
  }

  clear(): void {
    this.#pages = [];
  }

  /** The first page that satisfies a condition. Every page after it must satisfy it too. */
  #find(isTrue: (page: Archived) => boolean): Archived | undefined {
    return this.#pages[this.#indexOf(isTrue)];
  }

  #indexOf(isTrue: (page: Archived) => boolean): number {
    let low = 0;
    let high = this.#pages.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const page = this.#pages[middle];
      if (page === undefined || isTrue(page)) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  #open(page: Archived): OpenedPage | undefined {
    return this.#opened.get(page, () => this.#fetch(page));
  }

  #fetch(of: Archived): OpenedPage | undefined {
    const page = this.#archive.read(of.number);
    if (page === undefined) {
      this.#readableFrom = of.number + 1;
      return undefined;
    }
    return new OpenedPage(TransactionPage.restored(page));
  }
}
