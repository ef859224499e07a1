import { timingSafeEqual } from "node:crypto";

/** Compares two secrets in a time that does not tell where they differ. */
export function isSameSecret(one: string, other: string): boolean {
  const given = Buffer.from(one);
  const right = Buffer.from(other);
  return given.byteLength === right.byteLength && timingSafeEqual(given, right);
}
