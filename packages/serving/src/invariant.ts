/**
 * Ends the process if a condition that must always hold is false. Assert only what no input of a
 * client, a peer or the disk can bring about: such input is refused. Assertions stay on in
 * production, so the condition takes constant time and `rule` is a constant that states it.
 * @throws {Error} if the condition is false; see `crash`.
 */
export function invariant(condition: boolean, rule: string): asserts condition {
  if (!condition) crash(new Error(`broken invariant: ${rule}`));
}

/**
 * Throws an error that no `catch` can keep from ending the process. Request handlers and retry
 * loops catch every error, so it is thrown again from a microtask, before the next input is read.
 */
export function crash(error: unknown): never {
  queueMicrotask(() => {
    throw error;
  });
  throw error;
}
