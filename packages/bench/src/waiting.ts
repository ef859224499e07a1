import { setTimeout as sleep } from "node:timers/promises";

/** Options for `until`. */
export interface WaitOptions {
  /** Describes the awaited condition, for the timeout message. */
  readonly what: string;
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  /** Poll interval. Default: 25 ms. */
  readonly periodMs?: number;
}

/**
 * Polls until a result is available, and returns it. A failed poll is retried.
 * @throws {Error} on timeout, with the last failure as its cause, or if the signal is aborted.
 */
export async function until<T>(
  { what, deadlineMs, signal, periodMs = 25 }: WaitOptions,
  look: () => T | undefined | Promise<T | undefined>,
): Promise<T> {
  const startedAtMs = performance.now();
  let cause: unknown;
  for (;;) {
    signal.throwIfAborted();
    try {
      const found = await look();
      if (found !== undefined) return found;
      cause = undefined;
    } catch (error) {
      cause = error;
    }
    if (performance.now() - startedAtMs > deadlineMs) {
      throw new Error(`timed out after ${deadlineMs / 1_000} s waiting until ${what}`, { cause });
    }
    await sleep(periodMs, undefined, { signal });
  }
}

/** Sleeps for `ms`. Rejects with the abort reason if the signal is aborted. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(Math.max(0, ms), undefined, { signal });
}

/** Reads the machine's monotonic clock, which all its processes share. */
export function machineMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
