import { Command } from "@meridian/wire";
import { expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../src/index.ts";

const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1 };
const check = { path: "/a", version: -1 };

function multiOf(length: number) {
  const operations = Array.from({ length }, () => ({ kind: "check", ...check }) as const);
  const earlier = { operations: Array.from({ length }, () => ({ check })) };
  return {
    command: { ...issued, operation: { kind: "multi", operations } as const },
    /** The encoding used by the first release. */
    earlier: Command.encode({ ...issued, multi: earlier }),
  };
}

test("a command within the first bounds needs no mark", () => {
  const { command, earlier } = multiOf(128);
  expect(Buffer.compare(encodeCommand({ ...command, hasEarlierMerges: true }), earlier)).toBe(0);
});

test("a larger command is judged by the bounds of the release that wrote it", () => {
  const { command, earlier } = multiOf(129);
  expect(decodeCommand(earlier).hasFirstBounds).toBe(true);
  expect(decodeCommand(encodeCommand(command)).hasFirstBounds).toBeUndefined();
  expect(Buffer.compare(encodeCommand(decodeCommand(earlier)), earlier)).toBe(0);
});
