/**
 * Terminates a server if a condition that must always hold is false. Assert only conditions that
 * no input from a client, a peer or the disk can violate; such input must be rejected instead.
 * Assertions stay on in production, so the condition must take constant time, and `rule` must be a
 * constant that states it.
 * @throws {Error} if the condition is false; see `crash`.
 */
export function invariant(condition: boolean, rule: string): asserts condition {
  if (!condition) crash(new Error(`broken invariant: ${rule}`));
}

/**
 * Throws an error that terminates the process even if it is caught. Request handlers and retry
 * loops catch every error, so the error is also rethrown from a microtask, before the next input is
 * read.
 */
export function crash(error: unknown): never {
  queueMicrotask(() => {
    throw error;
  });
  throw error;
}

/**
 * Like `invariant`, but only emits a process warning. The transport and the SDK run inside
 * applications, often from timers, where an exception would end the host.
 */
export function checkInvariant(condition: boolean, rule: string): void {
  if (!condition) process.emitWarning(`broken invariant: ${rule}`, "MeridianWarning");
}
