import type { Clock } from "@meridian/serving";

/** A shorter step needs no rest: the admission controller shares the time between such steps. */
const longMs = 100;

/**
 * Lets a store's watches rest after a long step, for as long as that took.
 *
 * Suppose that ten watches each take a second for the events of one large delete. A neighbour's
 * write needs several iterations of the event loop, and would wait a second in each.
 */
export class CatchUpPace {
  readonly #clock: Pick<Clock, "nowMs" | "after">;
  #restUntilMs = -Infinity;

  constructor(clock: Pick<Clock, "nowMs" | "after">) {
    this.#clock = clock;
  }

  /** Records a step that began at `sinceMs`, and has just ended. */
  ended(sinceMs: number): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs - sinceMs > longMs) this.#restUntilMs = 2 * nowMs - sinceMs;
  }

  /** Returns whether the watches rest. If so, `retry` is called afterwards. */
  rests(retry: () => void): boolean {
    const restMs = this.#restUntilMs - this.#clock.nowMs();
    if (restMs > 0) this.#clock.after(Math.ceil(restMs), retry);
    return restMs > 0;
  }
}
