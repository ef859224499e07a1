/** A histogram of durations. It records nothing until it is first read. */
export class Timings {
  isRead = false;
  /** Upper bounds of the buckets, in seconds: from a millisecond to eight seconds. */
  readonly #bounds = Array.from({ length: 14 }, (_, step) => 2 ** step / 1_000);
  readonly #counts = this.#bounds.map(() => 0);
  #count = 0;
  #sumMs = 0;

  add(ms: number): void {
    if (!this.isRead) return;
    const bucket = this.#bounds.findIndex((seconds) => ms <= seconds * 1_000);
    if (bucket >= 0) this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.#count += 1;
    this.#sumMs += ms;
  }

  /** The cumulative count for each upper bound, and the totals. */
  read(): { buckets: { le: number | "+Inf"; count: number }[]; seconds: number; count: number } {
    this.isRead = true;
    let below = 0;
    const bounded = this.#bounds.map((le, at) => ({ le, count: (below += this.#counts[at] ?? 0) }));
    const count = this.#count;
    return { buckets: [...bounded, { le: "+Inf", count }], seconds: this.#sumMs / 1_000, count };
  }
}
