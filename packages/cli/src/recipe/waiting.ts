import { hasCode } from "@meridian/input";

import { endSignals } from "../data/interruption.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";

/**
 * Runs `acquire`, aborting it on a termination signal or when the parent process exits
 * (`orphaned`). Aborting gives up the caller's position in the queue.
 */
export async function waiting<T>(
  orphaned: AbortSignal,
  acquire: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const interrupted = new AbortController();
  const interrupt = (): void => {
    interrupted.abort(
      new CommandError(exitCodes.failure, "INTERRUPTED", "interrupted while waiting"),
    );
  };
  for (const signal of endSignals) process.once(signal, interrupt);
  orphaned.addEventListener("abort", interrupt);
  if (orphaned.aborted) interrupt();
  try {
    return await acquire(interrupted.signal);
  } catch (error) {
    if (!hasCode(error, "SESSION_EXPIRED")) throw error;
    const message = "the servers stopped responding during the wait; the command was not run";
    throw new CommandError(exitCodes.unavailable, "SESSION_EXPIRED", message, { cause: error });
  } finally {
    for (const signal of endSignals) process.off(signal, interrupt);
    orphaned.removeEventListener("abort", interrupt);
  }
}
