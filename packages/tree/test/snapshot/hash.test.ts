import { expect, test } from "vitest";
import { hashBytes, hexOf, newHash } from "../../src/nodes/hash.ts";

test.each([
  [511, "3e2db0e044f8b2b2"],
  [512, "7770c35e1dba0a5a"],
  [7_503, "52562795ddf03339"],
])("%i bytes have the hash that released members compute", (length, expected) => {
  const hash = newHash();
  hashBytes(hash, Uint8Array.from({ length: 8_000 }, (_, at) => at * 7).subarray(1), 2, length);
  expect(hexOf(hash)).toBe(expected);
});
