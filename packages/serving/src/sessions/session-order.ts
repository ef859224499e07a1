import { invariant } from "@meridian/transport";

/**
 * Holds back a session's reads until its earlier writes have completed, so that the session reads
 * its own writes. Writes may complete in any order. Neither reads nor writes wait for reads, so a
 * read may reflect writes that were issued after it.
 */
export class SessionOrder {
  /** Ordinal of the oldest incomplete write, or of the next write if all have completed. */
  #firstOpen = 1;
  /** Later writes that have already completed. */
  readonly #ended = new Set<number>();
  #held: { readonly behind: number; readonly run: () => void }[] = [];
  #lastOrdinal = 0;

  /** Registers a write and returns its ordinal for `end`. */
  begin(): number {
    this.#lastOrdinal += 1;
    return this.#lastOrdinal;
  }

  /**
   * Marks a write as complete, and runs the reads that were waiting for it. Call this once per
   * ordinal.
   */
  end(ordinal: number): void {
    invariant(this.#isOpen(ordinal), "a write that has begun gets one answer");
    if (ordinal > this.#firstOpen) this.#ended.add(ordinal);
    if (ordinal !== this.#firstOpen) return;
    this.#firstOpen += 1;
    while (this.#ended.size > 0 && this.#ended.delete(this.#firstOpen)) this.#firstOpen += 1;
    if (this.#held.length === 0) return;
    let ready = 0;
    while ((this.#held[ready]?.behind ?? Infinity) < this.#firstOpen) ready += 1;
    if (ready === 0) return;
    for (const { run } of this.#held.splice(0, ready)) run();
  }

  /** Whether all writes so far have completed. */
  get isSettled(): boolean {
    return this.#firstOpen > this.#lastOrdinal;
  }

  /** Calls `run` once all writes so far have completed, or immediately if they already have. */
  afterWrites(run: () => void): void {
    if (this.isSettled) run();
    else this.#held.push({ behind: this.#lastOrdinal, run });
  }

  /** Drops all waiting reads. */
  clear(): void {
    this.#held = [];
  }

  #isOpen(ordinal: number): boolean {
    if (ordinal < this.#firstOpen || ordinal > this.#lastOrdinal) return false;
    return ordinal === this.#firstOpen || !this.#ended.has(ordinal);
  }
}
