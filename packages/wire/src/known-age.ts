/**
 * Whether an age from a message is a measurement. A node that has not heard from a cluster sends
 * 2^32 - 1 in a response, and 2^40 in a status, and the age may have grown since.
 */
export function isKnownAge(ageMs: number): boolean {
  return ageMs < 2 ** 32 - 1;
}
