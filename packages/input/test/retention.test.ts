import { expect, test } from "vitest";
import { type CompactionMode, retentionOf, retentionText } from "../src/index.ts";

test.each<[string, CompactionMode | undefined, string | undefined]>([
  ["8", undefined, "8h"],
  ["1h30m", "periodic", "90m"],
  ["1.5s", undefined, "1500ms"],
  ["1000", "revision", "1000 revisions"],
  ["0", undefined, "off"],
  ["0s", undefined, "off"],
  ["none", "revision", "off"],
  ["", undefined, undefined],
  ["-1", undefined, undefined],
  ["-1", "revision", undefined],
  ["999ms", undefined, undefined],
  ["1h", "revision", undefined],
  ["9000000000000", undefined, undefined],
])("the retention %j in the mode %s is %s", (text, mode, meant) => {
  const retention = retentionOf(text, mode);
  expect(retention && retentionText(retention)).toBe(meant);
});
