import { setTimeout as sleep } from "node:timers/promises";

/** The signals that ask a command to end. */
export const endSignals: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGHUP"];

/**
 * Resolves with the first SIGINT, SIGTERM or SIGHUP, and prevents that signal from killing the
 * process.
 */
export function interruption(): Promise<NodeJS.Signals> {
  return new Promise((resolve) => {
    for (const signal of endSignals) {
      process.once(signal, () => resolve(signal));
    }
  });
}

/** Sleeps for `forMs` and resolves with true, or resolves with false as soon as `signal` aborts. */
export function passes(forMs: number, signal: AbortSignal): Promise<boolean> {
  return sleep(forMs, true, { signal }).catch(() => false);
}
