import type { TransportClock } from "../clock.ts";
import { Delays, type RetryBounds } from "./delays.ts";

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

/** Schedules the attempts of one caller, with jitter. The news of a leader ends a delay. */
export class Retry extends Delays {
  readonly #world: RetryWorld;
  #cancel: (() => void) | undefined;

  constructor(world: RetryWorld, bounds: RetryBounds = retries.failure) {
    super(bounds, world);
    this.#world = world;
  }

  get isPending(): boolean {
    return this.#cancel !== undefined;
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

  cancel(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}
