import type { Ledger, Payer } from "@meridian/transport";
import type { Clock } from "../clock.ts";

/** The memory that a waiting login keeps alive, apart from its password. */
const loginBytes = 4_096;
/** Once a store's oldest login has waited this long, its newest goes first. */
const patienceMs = 1_000;
/** A login that has waited this long is refused. */
const waitMaxMs = 10_000;

interface Login {
  readonly sinceMs: number;
  /** Leaves the queue, and runs the work. Never rejects. */
  start(): Promise<void>;
}

/**
 * Runs password hashes one at a time, and lets the stores take turns. The log's writes use the
 * same four threads, so they never wait for a hash.
 *
 * Suppose that 2,000 clients log in with a timeout of 5 s. In order of arrival, each hash would
 * begin just before its client gives up. So a long queue is served from its end.
 */
export class LoginQueue {
  readonly #clock: Pick<Clock, "nowMs" | "after">;
  readonly #ledger: Ledger;
  /** The stores in the order of their turns, each with its logins in order of arrival. */
  readonly #stores = new Map<string, Login[]>();
  #isRunning = false;

  constructor(clock: Pick<Clock, "nowMs" | "after">, ledger: Ledger) {
    this.#clock = clock;
    this.#ledger = ledger;
  }

  /** See `Flow.hash`. */
  run<T>(payer: Payer, signal: AbortSignal, work: () => Promise<T>): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
      const holding = this.#ledger.hold(() => payer, "logins", drop);
      if (signal.aborted || !holding.take(loginBytes)) return resolve(undefined);
      const queue = this.#stores.get(payer.store) ?? [];
      const sinceMs = this.#clock.nowMs();
      const stopTimer = this.#clock.after(waitMaxMs, () => holding.revoke());
      const leave = (): void => {
        queue.splice(queue.indexOf(login), 1);
        if (queue.length === 0) this.#stores.delete(payer.store);
        stopTimer();
        signal.removeEventListener("abort", onAbort);
        holding.release();
      };
      const onAbort = (): void => {
        // To the operator, a login that timed out in the queue is a refused one.
        if (this.#clock.nowMs() - sinceMs >= patienceMs) holding.countRefusal();
        drop();
      };
      function drop(): void {
        leave();
        resolve(undefined);
      }
      const start = (): Promise<void> => {
        leave();
        return Promise.resolve().then(work).then(resolve, reject);
      };
      const login = { sinceMs, start };
      signal.addEventListener("abort", onAbort);
      queue.push(login);
      this.#stores.set(payer.store, queue);
      if (!this.#isRunning) this.#next();
    });
  }

  #next(): void {
    const [turn] = this.#stores;
    this.#isRunning = turn !== undefined;
    if (turn === undefined) return;
    const [store, queue] = turn;
    this.#stores.delete(store);
    this.#stores.set(store, queue);
    const isLong = this.#clock.nowMs() - (queue[0]?.sinceMs ?? 0) >= patienceMs;
    void queue
      .at(isLong ? -1 : 0)
      ?.start()
      .then(() => this.#next());
  }
}
