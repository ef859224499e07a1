import { parentOf } from "./watchdog/process-table.ts";

const pollMs = 500;

/**
 * Returns a signal that aborts when the parent process exits, since no process is then waiting for
 * the guarded command. The signal does not keep this process alive.
 */
export function parentGone(): AbortSignal {
  const gone = new AbortController();
  const atStart = ancestors();
  const timer = setInterval(() => {
    if (ancestors() === atStart) return;
    clearInterval(timer);
    gone.abort();
  }, pollMs);
  timer.unref();
  return gone.signal;
}

/** Returns a signal that is never aborted. */
export function never(): AbortSignal {
  return new AbortController().signal;
}

/**
 * Returns the parent's PID. Under npm it also includes the grandparent's PID, because npm's
 * intermediate shell survives when npm is killed.
 */
function ancestors(): string {
  const { ppid } = process;
  return process.env["npm_lifecycle_event"] === undefined ? `${ppid}` : `${ppid} ${parentOf(ppid)}`;
}
