import { MeridianError } from "@meridian/wire";
import type { Runtime } from "../../runtime.ts";

/** Options that limit a wait. */
export interface WaitOptions {
  /** Cancels the wait when aborted. By default, the wait has no end. */
  readonly signal?: AbortSignal | undefined;
  /** Time after which the wait fails with DEADLINE. Defaults to no limit. */
  readonly deadlineMs?: number | undefined;
}

/**
 * A signal that is aborted by the caller's own signal or after `deadlineMs`. Dispose of it after
 * the wait to stop its timer.
 */
export class WaitLimit implements Disposable {
  readonly #late = new AbortController();
  readonly #cancel: () => void;
  /** Aborted with the caller's reason, or with DEADLINE. */
  readonly signal: AbortSignal;

  /** @throws {MeridianError} BAD_ARGUMENTS if `deadlineMs` is negative. */
  constructor(runtime: Runtime, what: string, { signal, deadlineMs }: WaitOptions) {
    if (deadlineMs !== undefined && !(deadlineMs >= 0)) {
      throw new MeridianError("BAD_ARGUMENTS", "deadlineMs must not be negative");
    }
    const isBounded = deadlineMs !== undefined && deadlineMs !== Infinity;
    this.#cancel = isBounded
      ? runtime.after(deadlineMs, () => {
          this.#late.abort(
            new MeridianError("DEADLINE", `${what}: timed out after ${deadlineMs} ms`),
          );
        })
      : () => undefined;
    const own = this.#late.signal;
    this.signal = signal === undefined ? own : AbortSignal.any([signal, own]);
  }

  /** Whether the deadline has passed. */
  get isOver(): boolean {
    return this.#late.signal.aborted;
  }

  [Symbol.dispose](): void {
    this.#cancel();
  }
}
