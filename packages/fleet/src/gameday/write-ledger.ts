/** The outcome of the writes to one path. */
export interface WriteReport {
  /** Writes that were acknowledged. */
  readonly acknowledged: number;
  /** Number of acknowledged writes that were lost, or undefined if the read-back failed. */
  readonly lost: number | undefined;
  /** Longest time without an acknowledgement: how long it took to recover. */
  readonly pauseMs: number;
  /** Errors that the client saw, by code. */
  readonly errors: Readonly<Record<string, number>>;
}

/** Records write outcomes as the client saw them. All times come from one monotonic clock. */
export class WriteLedger {
  readonly #acknowledged = new Set<string>();
  readonly #errors = new Map<string, number>();
  #lastMs: number;
  #pauseMs = 0;

  constructor(startMs: number) {
    this.#lastMs = startMs;
  }

  /** Records an acknowledged write. */
  acknowledge(name: string, atMs: number): void {
    this.#acknowledged.add(name);
    this.#pauseMs = this.pauseMs(atMs);
    this.#lastMs = Math.max(this.#lastMs, atMs);
  }

  /** Records a write that was rejected or whose outcome is unknown. */
  fail(code: string): void {
    this.#errors.set(code, (this.#errors.get(code) ?? 0) + 1);
  }

  /** Longest time without an acknowledgement until now. */
  pauseMs(nowMs: number): number {
    return Math.max(this.#pauseMs, nowMs - this.#lastMs);
  }

  /** Number of writes that failed. */
  get failures(): number {
    return [...this.#errors.values()].reduce((sum, count) => sum + count, 0);
  }

  /** Acknowledged writes that are not among those found. */
  missing(found: ReadonlySet<string>): readonly string[] {
    return [...this.#acknowledged].filter((name) => !found.has(name));
  }

  /** The result at the end; `found` is undefined if nothing could be read. */
  report(found: ReadonlySet<string> | undefined, endMs: number): WriteReport {
    return {
      acknowledged: this.#acknowledged.size,
      lost: found === undefined ? undefined : this.missing(found).length,
      pauseMs: Math.round(this.pauseMs(endMs)),
      errors: Object.fromEntries(this.#errors),
    };
  }
}
