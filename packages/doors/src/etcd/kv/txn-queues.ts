import { type Clock, sleep } from "@meridian/serving";
import { keyOf } from "../protocol/key-bytes.ts";
import type { TxnRequest } from "../protocol/messages.ts";

/** No key has this character. */
const wideQueue = "\u0101";

/**
 * Runs contending transactions that the log cannot decide one at a time. A draft commits only if
 * the keys that it compared are unchanged. Of n concurrent drafts that compare and write one key,
 * one commits and the others are drafted again, so without a queue they would consume n²/2 entries.
 *
 * A store's transactions that compare many keys share one queue. Every member evaluates their
 * compares, so a hundred of them in the log would hold up all other stores. After each, the queue
 * rests for as long as it took.
 */
export class TxnQueues {
  /** The completion of the last attempt in each queue, indexed by the compared keys. */
  readonly #tails = new Map<string, Promise<unknown>>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether transactions with the same compared keys are queued. */
  isContended(request: TxnRequest): boolean {
    return this.#tails.size > 0 && this.#tails.has(queueOf(request));
  }

  /** Runs an attempt after the queued attempts of transactions that compare the same keys. */
  async run<T>(request: TxnRequest, isWide: boolean, attempt: () => Promise<T>): Promise<T> {
    if (request.compare.length === 0 && !isWide) return await attempt();
    const queue = isWide ? wideQueue : queueOf(request);
    let sinceMs = 0;
    const outcome = (this.#tails.get(queue) ?? Promise.resolve()).then(() => {
      sinceMs = this.#clock.nowMs();
      return attempt();
    });
    const rest = async (): Promise<void> => {
      if (isWide) await sleep(this.#clock, Math.floor(this.#clock.nowMs() - sinceMs));
    };
    // The attempt's own caller handles the error.
    const tail = outcome.then(rest, () => undefined);
    this.#tails.set(queue, tail);
    const forget = (): void => {
      if (this.#tails.get(queue) === tail) this.#tails.delete(queue);
    };
    try {
      return await outcome;
    } finally {
      if (isWide) void tail.then(forget);
      else forget();
    }
  }
}

function queueOf({ compare }: TxnRequest): string {
  return compare.map(({ key }) => keyOf(key)).join("\u0100");
}
