import type { Clock } from "@meridian/serving";
import { refusal } from "../protocol/status.ts";

interface Waiting {
  readonly holds: () => boolean;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** Tracks calls that are waiting for a condition on the node's state. */
export class Conditions {
  readonly #waiting = new Set<Waiting>();
  #closedBy: Error | undefined;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves when a condition holds at the end of a turn. Rejects if the caller disconnects. */
  until(holds: () => boolean, signal: AbortSignal): Promise<void> {
    if (holds()) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const gone = (): void => {
        this.#waiting.delete(waiting);
        reject(refusal("timeout"));
      };
      const waiting: Waiting = {
        holds,
        reject,
        resolve: () => {
          signal.removeEventListener("abort", gone);
          resolve();
        },
      };
      if (signal.aborted) return gone();
      if (this.#closedBy !== undefined) return reject(this.#closedBy);
      signal.addEventListener("abort", gone, { once: true });
      this.#waiting.add(waiting);
    });
  }

  /** Waits for a condition, with a timeout. */
  async within(holds: () => boolean, waitMs: number): Promise<void> {
    await this.untilOrTimeout(holds, waitMs).catch(() => undefined);
  }

  /** Like `until`, but rejects with etcd's timeout after `waitMs`. */
  untilOrTimeout(holds: () => boolean, waitMs: number): Promise<void> {
    if (holds()) return Promise.resolve();
    const late = new AbortController();
    const stopTimer = this.#clock.after(waitMs, () => late.abort());
    return this.until(holds, late.signal).finally(stopTimer);
  }

  /** Re-evaluates the conditions, because the node's state may have changed. */
  onTurnEnd(): void {
    for (const waiting of this.#waiting) {
      if (!waiting.holds()) continue;
      waiting.resolve();
      this.#waiting.delete(waiting);
    }
  }

  /** Ends all waits, because the state will not change again. */
  close(error: Error): void {
    this.#closedBy = error;
    for (const { reject } of this.#waiting) reject(error);
    this.#waiting.clear();
  }
}
