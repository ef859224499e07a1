/**
 * Emits a process warning if a condition that must always hold is false. The transport and the SDK
 * run inside applications, often from timers, where an exception would end the host. The condition
 * must take constant time, and no input, timing or misuse may violate it.
 */
export function checkInvariant(condition: boolean, rule: string): void {
  if (!condition) process.emitWarning(`broken invariant: ${rule}`, "MeridianWarning");
}
