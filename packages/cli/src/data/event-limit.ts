import { afterDelay } from "@meridian/transport";

import { CommandError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { interruption } from "./interruption.ts";
import type { EventOptions } from "./options.ts";

/** Stops `watch` and `changes` on interruption, after the requested event count or on timeout. */
export class EventLimit implements Disposable {
  /** Aborted when no more events are wanted. */
  readonly signal: AbortSignal;
  readonly #count: number;
  readonly #timeoutMs: number | undefined;
  readonly #cancel: () => void;
  #isLate = false;
  #hasBegun = false;
  #told = 0;

  constructor({ once, count, timeout }: EventOptions & { readonly timeout?: number | undefined }) {
    this.#count = once === true ? 1 : (count ?? Infinity);
    this.#timeoutMs = timeout;
    const stop = new AbortController();
    void interruption().then(() => stop.abort());
    this.signal = stop.signal;
    this.#cancel = afterDelay(timeout ?? Infinity, () => {
      this.#isLate = true;
      stop.abort();
    });
  }

  [Symbol.dispose](): void {
    this.#cancel();
  }

  /** Takes the promise that the stream has begun. Its iteration reports any failure. */
  beginAt(ready: Promise<void>): void {
    ready.then(
      () => (this.#hasBegun = true),
      () => undefined,
    );
  }

  /** Counts a printed event and returns whether the limit has been reached. */
  tell(): boolean {
    this.#told += 1;
    return this.#told >= this.#count;
  }

  /**
   * Checks the event count after the stream ends.
   * @throws {CommandError} DEADLINE if the timeout expired before the stream began, or before the
   * requested count was reached.
   */
  end(): void {
    const isShort = this.#count !== Infinity && this.#told < this.#count;
    if (!this.#isLate || (this.#hasBegun && !isShort)) return;
    const message = isShort
      ? `received ${this.#told} of ${this.#count} events within ${this.#timeoutMs} ms`
      : `no node began to report within ${this.#timeoutMs} ms: see \`meridian status\``;
    throw new CommandError(exitCodes.unavailable, "DEADLINE", message, { retryable: false });
  }
}
