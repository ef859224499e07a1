import type { Log } from "./log.ts";

/**
 * Logs the error that is about to end the process, such as a broken invariant. Node.js then prints
 * the stack and exits with code 1. Returns a function that removes the listener.
 */
export function logCrashes(log: Log): () => void {
  const onCrash = (error: unknown): void => {
    // Node.js prints the stack only once, which is lost if the pipe is full at that moment.
    const stack = error instanceof Error ? error.stack : undefined;
    log.error(
      { error: String(error), stack },
      "stopping: internal error; the stack trace is on stderr",
    );
  };
  // A process may run more nodes than the default listener limit of Node.js allows.
  process.setMaxListeners(process.getMaxListeners() + 1);
  process.on("uncaughtExceptionMonitor", onCrash);
  return () => {
    process.off("uncaughtExceptionMonitor", onCrash);
    process.setMaxListeners(process.getMaxListeners() - 1);
  };
}
