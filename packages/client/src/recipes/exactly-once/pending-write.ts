import { hasCode, MeridianError } from "@meridian/wire";
import { Withdrawal } from "../../routing/submission.ts";

/** A pending write that its caller may cancel, and the promise for its result. */
export class PendingWrite<T> {
  /** Resolves when the promise has settled. */
  readonly ended: Promise<void>;
  #onEnd: () => void = () => undefined;
  readonly #signal: AbortSignal;
  readonly #resolve: (value: T) => void;
  readonly #reject: (error: Error) => void;
  readonly #onAbort = (): void => this.#giveUp();
  #isSent = false;
  #obstacle: (() => string | undefined) | undefined;
  #withdraw: (() => boolean) | undefined;
  #isSettled = false;

  /** @throws the signal's abort reason if the signal is already aborted. */
  constructor(signal: AbortSignal, resolve: (value: T) => void, reject: (error: Error) => void) {
    signal.throwIfAborted();
    this.ended = new Promise((onEnd) => (this.#onEnd = onEnd));
    this.#signal = signal;
    this.#resolve = resolve;
    this.#reject = reject;
    signal.addEventListener("abort", this.#onAbort, { once: true });
  }

  /** Whether the promise has settled. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /** Lets a timeout before the first attempt include what `obstacle` then says. */
  explainBy(obstacle: () => string | undefined): void {
    this.#obstacle = obstacle;
  }

  /**
   * Marks the start of an attempt. If the caller cancels during it, `withdraw` tries to take the
   * write back. If that is too late, the caller receives UNKNOWN, and otherwise the outcome of the
   * attempt decides. Either error includes what `obstacle` then says.
   */
  beginAttempt(withdraw: () => boolean, obstacle: () => string | undefined): void {
    this.#obstacle = obstacle;
    this.#isSent = true;
    this.#withdraw = withdraw;
  }

  /** Marks the end of a failed attempt. `maybeApplied` covers the earlier attempts too. */
  endAttempt(maybeApplied: boolean): void {
    this.#isSent = maybeApplied;
    this.#withdraw = undefined;
    if (this.#signal.aborted) this.#giveUp();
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
    this.#onEnd();
    this.#signal.removeEventListener("abort", this.#onAbort);
    return true;
  }

  #giveUp(): void {
    if (this.#withdraw?.() === true) return;
    const { reason } = this.#signal;
    const cause = reason instanceof Error ? reason : new Error(String(reason));
    const end =
      cause instanceof MeridianError ? cause.description : "the caller canceled the request";
    const obstacle = this.#obstacle?.();
    const why = [end, obstacle].filter(Boolean).join("; ");
    if (this.#isSent) return this.reject(unknownFate(why, cause));
    const isExplained = obstacle !== undefined && hasCode(cause, "DEADLINE");
    this.reject(isExplained ? new MeridianError("DEADLINE", why, { cause }) : cause);
  }
}

/**
 * Begins an attempt that carries several callers' writes, and returns its signal. When a caller
 * leaves, that aborts with a `Withdrawal`, unless some attempt may have had an effect.
 */
export function beginAttempts(
  writes: readonly { readonly pending: Pick<PendingWrite<never>, "beginAttempt"> }[],
  isInDoubt: boolean,
  obstacle: () => string | undefined,
): AbortSignal {
  const stop = new AbortController();
  const withdraw = (): boolean => {
    if (isInDoubt) return false;
    stop.abort(new Withdrawal());
    return !(stop.signal.reason as Withdrawal).isTooLate;
  };
  for (const { pending } of writes) pending.beginAttempt(withdraw, obstacle);
  return stop.signal;
}

/** Creates the error for a write that may have been applied. */
export function unknownFate(why: string, cause?: unknown): MeridianError {
  const message = `the write may have been applied: ${why}`;
  return new MeridianError("UNKNOWN", message, cause === undefined ? {} : { cause });
}
