/** The first and the longest delay between attempts. */
export interface RetryBounds {
  readonly minMs: number;
  readonly maxMs: number;
  /** The factor by which each delay exceeds the one before. Defaults to 1.5. */
  readonly growth?: number;
  /**
   * Whether a server's delay is lengthened by up to half. An overloaded server asks all its callers
   * for the same delay.
   */
  readonly spreadsAsked?: boolean;
}

/**
 * The growing delays between the attempts of one caller, which waits by itself. With `chance`, each
 * is shortened by up to half, so that callers that failed together do not return together.
 */
export class Delays {
  /** The number of delays since the last `reset`. */
  attempts = 0;
  readonly #bounds: RetryBounds;
  readonly #chance: { random(): number } | undefined;

  constructor(bounds: RetryBounds, chance?: { random(): number }) {
    this.#bounds = bounds;
    this.#chance = chance;
  }

  /** The longest that the next delay can be, unless a server asks for more. */
  get ceilingMs(): number {
    const { minMs, maxMs, growth = 1.5 } = this.#bounds;
    return Math.min(maxMs, minMs * growth ** this.attempts);
  }

  /** Draws the next delay. `askedMs` is a server's delay. */
  nextMs(askedMs: number = 0): number {
    const part = 0.5 + (this.#chance?.random() ?? 1) / 2;
    const leastMs = this.#bounds.spreadsAsked === true ? askedMs * (0.5 + part) : askedMs;
    const delayMs = Math.max(leastMs, this.ceilingMs * part);
    this.attempts += 1;
    return delayMs;
  }

  /** Starts over with the shortest delay. */
  reset(): void {
    this.attempts = 0;
  }
}
