/** A monotonic clock and a wall clock. Without the latter, no suspension is noticed. */
interface Clocks {
  nowMs(): number;
  wallMs?(): number;
}

/** Maximum drift between two clock readings that does not count as a suspension. */
const toleranceMs = 50;
/** Maximum number of suspensions that are tracked separately. Older ones are merged. */
const keptMax = 16;

interface Suspension {
  /**
   * When the suspension was detected, on the monotonic clock. That clock does not advance during a
   * suspension.
   */
  readonly noticedAtMs: number;
  readonly durationMs: number;
}

/**
 * Measures how long the machine was suspended. During a suspension the monotonic clock stands still
 * and the wall clock keeps running, so each reading compares the two. Setting the wall clock
 * forward is indistinguishable from a suspension. In either case, leases are treated as
 * unconfirmed, and cached copies as stale, until a server responds again.
 */
export class Suspensions {
  readonly #clocks: Clocks;
  #aheadMs: number;
  #totalMs = 0;
  #kept: Suspension[] = [];

  constructor(clocks: Clocks) {
    this.#clocks = clocks;
    this.#aheadMs = this.#wallAheadMs(clocks.nowMs());
  }

  /** Total duration of all suspensions so far. `nowMs` is the monotonic time. */
  totalMs(nowMs: number): number {
    this.#look(nowMs);
    return this.#totalMs;
  }

  /** Total duration of the suspensions that may have occurred after this monotonic time. */
  sinceMs(atMs: number): number {
    this.#look(this.#clocks.nowMs());
    let sumMs = 0;
    for (const { noticedAtMs, durationMs } of this.#kept) {
      if (noticedAtMs >= atMs) sumMs += durationMs;
    }
    return sumMs;
  }

  #look(nowMs: number): void {
    const aheadMs = this.#wallAheadMs(nowMs);
    const durationMs = aheadMs - this.#aheadMs;
    this.#aheadMs = aheadMs;
    if (durationMs <= toleranceMs) return;
    this.#totalMs += durationMs;
    this.#kept.push({ noticedAtMs: nowMs, durationMs });
    const [first, second] = this.#kept;
    if (this.#kept.length <= keptMax || first === undefined || second === undefined) return;
    const merged = { ...second, durationMs: first.durationMs + second.durationMs };
    this.#kept.splice(0, 2, merged);
  }

  #wallAheadMs(nowMs: number): number {
    const wallMs = this.#clocks.wallMs?.();
    return wallMs === undefined ? 0 : wallMs - nowMs;
  }
}
