import { expect, test } from "vitest";
import { oldSpaceBytesOf } from "../src/node/old-space.ts";

const mebibyte = 2 ** 20;

test.each([
  ["", 900],
  ["--max-old-space-size=500 --max_old_space_size=600", 600],
  ["--max-old-space-size=5000", 1_000],
  ["--max-old-space-size-percentage=10", 400],
  ["--max-old-space-size-percentage=10 --max_old_space_size_percentage 2.5", 100],
  ["--max-old-space-size-percentage=10 --max-old-space-size=600", 400],
])("with the flags '%s', the old generation has %i MiB", (flags, mebibytes) => {
  const limits = { heapBytes: 1_000 * mebibyte, memoryBytes: 4_000 * mebibyte };
  expect(oldSpaceBytesOf(flags, limits)).toBe(mebibytes * mebibyte);
});
