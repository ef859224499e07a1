import type { Entry } from "@meridian/consensus";

/** A cache of the newest log entries, bounded in bytes. The oldest are evicted first. */
export class EntryCache {
  readonly #bytesMax: number;
  /** The cached entries. Those before `#head` have been dropped. */
  #entries: (Entry | undefined)[] = [];
  #head = 0;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Index of the oldest entry, or undefined if the cache is empty. */
  get firstIndex(): number | undefined {
    return this.#entries[this.#head]?.index;
  }

  /** Returns an entry, or undefined if it is not cached. */
  get(index: number): Entry | undefined {
    const first = this.#entries[this.#head];
    if (first === undefined || index < first.index) return undefined;
    return this.#entries[this.#head + index - first.index];
  }

  /**
   * Returns the entries in `[from, to)`, limited to `bytesMax` but always at least one. Returns
   * undefined unless the whole range is cached.
   */
  slice(from: number, to: number, bytesMax: number): readonly Entry[] | undefined {
    const first = this.#entries[this.#head];
    if (first === undefined || from < first.index) return undefined;
    const start = this.#head + from - first.index;
    const limit = start + to - from;
    if (limit > this.#entries.length) return undefined;
    let end = start;
    let bytes = 0;
    for (; end < limit; end++) {
      bytes += (this.#entries[end] as Entry).data.byteLength;
      if (end > start && bytes > bytesMax) break;
    }
    return this.#entries.slice(start, end) as Entry[];
  }

  /** Adds an entry, which must follow the newest one. */
  push(entry: Entry): void {
    this.#entries.push(entry);
    this.#bytes += entryBytes(entry);
    while (this.#bytes > this.#bytesMax) this.#dropOldest();
    this.#shrink();
  }

  /** Drops the entries at and after `index`. */
  truncate(index: number): void {
    while (this.#entries.length > this.#head) {
      const last = this.#entries.at(-1) as Entry;
      if (last.index < index) return;
      this.#bytes -= entryBytes(last);
      this.#entries.pop();
    }
  }

  /** Drops the entries before `index`. */
  dropBefore(index: number): void {
    for (let first = this.#entries[this.#head]; first !== undefined && first.index < index;) {
      this.#dropOldest();
      first = this.#entries[this.#head];
    }
    this.#shrink();
  }

  #dropOldest(): void {
    this.#bytes -= entryBytes(this.#entries[this.#head] as Entry);
    this.#entries[this.#head] = undefined;
    this.#head += 1;
  }

  /**
   * Compacts the array once half of its entries have been dropped, which frees memory while keeping
   * copies rare.
   */
  #shrink(): void {
    if (this.#head < 1024 && this.#head < this.#entries.length) return;
    if (this.#head * 2 < this.#entries.length) return;
    this.#entries = this.#entries.slice(this.#head);
    this.#head = 0;
  }
}

/** Approximate size of an entry object excluding its data. */
const entryOverheadBytes = 96;

function entryBytes(entry: Entry): number {
  return entry.data.byteLength + entryOverheadBytes;
}
