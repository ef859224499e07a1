import type { HistoryEntry, TransactionPage } from "./transaction-page.ts";

/** Number of transactions that are decoded together, which takes less than a millisecond. */
const stepEntries = 256;

/** A page, with the transactions that have been decoded so far. */
export class OpenedPage {
  readonly page: TransactionPage;
  readonly #entries: HistoryEntry[] = [];

  constructor(page: TransactionPage) {
    this.page = page;
  }

  /** Returns the position within the page of the first transaction after a local index. */
  after(index: number): number {
    let low = 0;
    let high = this.page.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.page.localIndex(middle) <= index) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns the transaction at a position within the page. */
  at(place: number): HistoryEntry {
    return this.#entries[place] ?? (this.read(place)[0] as HistoryEntry);
  }

  /**
   * Returns transactions starting at position `place` within the page. The result may stop before
   * the end of the page.
   */
  read(place: number): readonly HistoryEntry[] {
    const end = (Math.floor(place / stepEntries) + 1) * stepEntries;
    // The page may have grown since it was last read.
    const to = Math.min(end, this.page.count);
    const known = this.#entries.length;
    if (known < to) this.#entries.push(...this.page.entries(known, to));
    return this.#entries.slice(place, to);
  }
}
