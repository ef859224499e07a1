import type { Runtime } from "../runtime.ts";

/**
 * Maximum delay of a Node timer; a longer delay fires immediately. If the timer fires before the
 * deadline, its owner resets it.
 */
const timerMaxMs = 2 ** 31 - 1;

/**
 * One timer for many deadlines. It fires at the earliest one, and its owner then handles the
 * expired deadlines and resets it. This avoids a separate timer for each of thousands of
 * operations.
 */
export class DeadlineTimer {
  readonly #runtime: Runtime;
  readonly #ring: () => void;
  /** When the timer is due. Only this class sets it. */
  atMs: number = Infinity;
  #cancel: (() => void) | undefined;

  constructor(runtime: Runtime, ring: () => void) {
    this.#runtime = runtime;
    this.#ring = ring;
  }

  /** Schedules the timer to fire no later than `atMs`. */
  setNoLaterThan(atMs: number): void {
    if (atMs >= this.atMs) return;
    this.#cancel?.();
    this.atMs = atMs;
    const delayMs = Math.max(0, Math.ceil(atMs - this.#runtime.nowMs()));
    const timerMs = Math.min(delayMs, timerMaxMs);
    this.#cancel = this.#runtime.after(timerMs, () => {
      this.atMs = Infinity;
      this.#cancel = undefined;
      this.#ring();
    });
  }

  /** Cancels the timer until it is set again. */
  clear(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.atMs = Infinity;
  }
}
