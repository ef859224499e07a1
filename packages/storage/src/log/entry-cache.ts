import type { Entry } from "@meridian/consensus";
import { EntryRing } from "./entry-ring.ts";

/** Approximate size of an entry object excluding its data. It also covers a header in the ring. */
const entryOverheadBytes = 96;

/**
 * A cache of the newest log entries, bounded in bytes. The oldest are evicted first.
 *
 * An entry's data is usually a slice of a larger buffer, such as a pool of Node.js or a read from a
 * socket, and keeps all of that buffer alive. Once the rest of those buffers exceeds half of the
 * bound, the oldest entries move into a ring. Which entries are cached depends only on their sizes,
 * so that a simulation repeats exactly.
 */
export class EntryCache {
  readonly #bytesMax: number;
  /** The entries, or their positions in the ring. Those before `#head` have been dropped. */
  #entries: (Entry | number | undefined)[] = [];
  /** The index of the entry at position 0 of `#entries`. */
  #baseIndex = 0;
  #head = 0;
  /** The entries from `#head` up to here are in the ring. */
  #ringEnd = 0;
  #ring: EntryRing | undefined;
  #bytes = 0;
  /** What the entries outside the ring keep alive besides their own data. */
  #pinnedBytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Index of the oldest entry, or undefined if the cache is empty. */
  get firstIndex(): number | undefined {
    return this.#head < this.#entries.length ? this.#baseIndex + this.#head : undefined;
  }

  /** Returns an entry, or undefined if it is not cached. */
  get(index: number): Entry | undefined {
    const at = index - this.#baseIndex;
    if (at < this.#head) return undefined;
    const held = this.#entries[at];
    return typeof held === "number" ? this.#ring?.get(held, index) : held;
  }

  /**
   * Returns the entries in `[from, to)`, limited to `bytesMax` but always at least one. Returns
   * undefined unless the whole range is cached.
   */
  slice(from: number, to: number, bytesMax: number): readonly Entry[] | undefined {
    const start = from - this.#baseIndex;
    const limit = to - this.#baseIndex;
    if (start < this.#head || limit > this.#entries.length) return undefined;
    let end = start;
    let bytes = 0;
    for (; end < limit; end++) {
      bytes += this.#dataBytes(end);
      if (end > start && bytes > bytesMax) break;
    }
    if (start >= this.#ringEnd) return this.#entries.slice(start, end) as Entry[];
    return Array.from({ length: end - start }, (_, offset) => this.get(from + offset) as Entry);
  }

  /** Adds an entry, which must follow the newest one. */
  push(entry: Entry): void {
    const at = this.#entries.push(entry) - 1;
    this.#baseIndex = entry.index - at;
    this.#bytes += entry.data.byteLength + entryOverheadBytes;
    this.#pinnedBytes += this.#pinnedBy(at, at - 1);
    while (this.#bytes > this.#bytesMax) this.#dropOldest();
    while (2 * this.#pinnedBytes > this.#bytesMax) this.#moveOldest();
    this.#shrink();
  }

  /** Drops the entries at and after `index`. */
  truncate(index: number): void {
    const end = Math.max(this.#head, index - this.#baseIndex);
    for (let at = this.#entries.length - 1; at >= end; at--) {
      this.#bytes -= this.#dataBytes(at) + entryOverheadBytes;
      if (at < this.#ringEnd) this.#ring?.truncate(this.#entries[at] as number);
      else this.#pinnedBytes -= this.#pinnedBy(at, at - 1);
      this.#entries.pop();
    }
    this.#ringEnd = Math.min(this.#ringEnd, this.#entries.length);
  }

  /** Drops the entries before `index`. */
  dropBefore(index: number): void {
    const end = Math.min(this.#entries.length, index - this.#baseIndex);
    while (this.#head < end) this.#dropOldest();
    this.#shrink();
  }

  #dataBytes(at: number): number {
    const held = this.#entries[at] as Entry | number;
    return typeof held === "number"
      ? (this.#ring as EntryRing).dataBytes(held)
      : held.data.byteLength;
  }

  /**
   * What the first or last entry outside the ring adds to `#pinnedBytes`. Neighbours that share a
   * buffer count it once.
   */
  #pinnedBy(at: number, neighbour: number): number {
    const { buffer, byteLength } = (this.#entries[at] as Entry).data;
    const other = this.#entries[neighbour];
    const isShared = typeof other === "object" && other.data.buffer === buffer;
    return (isShared ? 0 : buffer.byteLength) - byteLength;
  }

  #dropOldest(): void {
    const at = this.#head++;
    this.#bytes -= this.#dataBytes(at) + entryOverheadBytes;
    if (at === this.#ringEnd) this.#pinnedBytes -= this.#pinnedBy(at, ++this.#ringEnd);
    this.#entries[at] = undefined;
  }

  #moveOldest(): void {
    const at = this.#ringEnd++;
    this.#pinnedBytes -= this.#pinnedBy(at, at + 1);
    this.#ring ??= new EntryRing(this.#bytesMax);
    this.#entries[at] = this.#ring.add(this.#entries[at] as Entry);
  }

  /**
   * Compacts the array once half of its entries have been dropped, which frees memory while keeping
   * copies rare.
   */
  #shrink(): void {
    if (this.#head < 1024 && this.#head < this.#entries.length) return;
    if (this.#head * 2 < this.#entries.length) return;
    this.#entries = this.#entries.slice(this.#head);
    this.#baseIndex += this.#head;
    this.#ringEnd -= this.#head;
    this.#head = 0;
  }
}
