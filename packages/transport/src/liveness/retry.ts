import type { TransportClock } from "../clock.ts";

/** The first and the longest delay between attempts. */
export interface RetryBounds {
  readonly minMs: number;
  readonly maxMs: number;
  /** The factor by which each delay exceeds the one before. Defaults to 1.5. */
  readonly growth?: number;
  /**
   * Whether a server's wish is lengthened by up to half. An overloaded server asks all its callers
   * for the same delay.
   */
  readonly spreadsWish?: boolean;
}

/** The reasons to try again. */
export const retries: Readonly<Record<"failure" | "move" | "revisit", RetryBounds>> = {
  /** An attempt has failed, and a caller waits. */
  failure: { minMs: 25, maxMs: 1_000 },
  /** A session works, but not at the leader. Each move costs a log entry. */
  move: { minMs: 4_000, maxMs: 300_000 },
  /** All works, but may have become outdated. */
  revisit: { minMs: 40_000, maxMs: 40_000 },
};

/** The dependencies of a `Retry`. */
export interface RetryWorld extends Pick<TransportClock, "after"> {
  random(): number;
  /** Calls `wake` when a cluster has a new leader, until the returned function is called. */
  onLeader?(wake: () => void): () => void;
}

/**
 * Schedules the attempts of one caller. The delays grow, with jitter, so that callers that
 * failed together do not return together. The news of a leader ends a delay.
 */
export class Retry {
  /** The number of delays since the last `reset`. */
  attempts = 0;
  readonly #world: RetryWorld;
  readonly #bounds: RetryBounds;
  #cancel: (() => void) | undefined;

  constructor(world: RetryWorld, bounds: RetryBounds = retries.failure) {
    this.#world = world;
    this.#bounds = bounds;
  }

  get isPending(): boolean {
    return this.#cancel !== undefined;
  }

  /** The longest that the next delay can be, unless a server asks for more. */
  get ceilingMs(): number {
    const { minMs, maxMs, growth = 1.5 } = this.#bounds;
    return Math.min(maxMs, minMs * growth ** this.attempts);
  }

  /** Draws the next delay. `askedMs` is a server's wish. */
  nextMs(askedMs: number = 0): number {
    const part = 0.5 + this.#world.random() / 2;
    const wishMs = this.#bounds.spreadsWish === true ? askedMs * (0.5 + part) : askedMs;
    const delayMs = Math.max(wishMs, this.ceilingMs * part);
    this.attempts += 1;
    return delayMs;
  }

  /** Runs `task` after the next delay, in place of a pending one. */
  later(task: () => void, askedMs: number = 0): void {
    this.cancel();
    const delayMs = this.nextMs(askedMs);
    const run = (): void => {
      this.cancel();
      task();
    };
    const stops = [this.#world.after(delayMs, run), this.#world.onLeader?.(run)];
    this.#cancel = () => stops.forEach((stop) => stop?.());
  }

  /** Resolves after the next delay. */
  wait(askedMs: number = 0): Promise<void> {
    return new Promise((resolve) => this.later(resolve, askedMs));
  }

  /** Starts over with the shortest delay. */
  reset(): void {
    this.attempts = 0;
  }

  cancel(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}
