import { MeridianError } from "@meridian/wire";

/** A pending write that its caller may cancel, and the promise for its result. */
export class PendingWrite<T> {
  readonly #signal: AbortSignal;
  readonly #resolve: (value: T) => void;
  readonly #reject: (error: Error) => void;
  readonly #onAbort = (): void => this.#giveUp();
  #isSent = false;
  #obstacle: (() => string | undefined) | undefined;
  #isSettled = false;

  /** @throws the signal's abort reason if the signal is already aborted. */
  constructor(signal: AbortSignal, resolve: (value: T) => void, reject: (error: Error) => void) {
    signal.throwIfAborted();
    this.#signal = signal;
    this.#resolve = resolve;
    this.#reject = reject;
    signal.addEventListener("abort", this.#onAbort, { once: true });
  }

  /** Whether the promise has settled. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /**
   * Marks the write as sent. If the caller cancels after this point, it receives UNKNOWN, with what
   * `obstacle` then says.
   */
  send(obstacle: () => string | undefined): void {
    this.#obstacle = obstacle;
    this.#isSent = true;
  }

  resolve(value: T): void {
    if (this.#end()) this.#resolve(value);
  }

  reject(error: Error): void {
    if (this.#end()) this.#reject(error);
  }

  #end(): boolean {
    if (this.#isSettled) return false;
    this.#isSettled = true;
    this.#signal.removeEventListener("abort", this.#onAbort);
    return true;
  }

  #giveUp(): void {
    const { reason } = this.#signal;
    const cause = reason instanceof Error ? reason : new Error(String(reason));
    const end =
      cause instanceof MeridianError ? cause.description : "the caller canceled the request";
    const why = [end, this.#obstacle?.()].filter(Boolean).join("; ");
    this.reject(this.#isSent ? unknownFate(why, cause) : cause);
  }
}

/** Creates the error for a write that may have been applied. */
export function unknownFate(why: string, cause?: unknown): MeridianError {
  const message = `the write may have been applied: ${why}`;
  return new MeridianError("UNKNOWN", message, cause === undefined ? {} : { cause });
}
