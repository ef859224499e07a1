import type { Command } from "@meridian/tree";
import { expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../src/codec/command-codec.ts";

const operation = { kind: "set", path: "/a", data: Buffer.from("1"), version: 0 } as const;
const command: Command = { session: 1, sequence: 1, acknowledged: 0, timeMs: 1, operation };

test.each(["whole", "spread"] as const)("the log keeps the layout %s", (layout) => {
  expect(decodeCommand(encodeCommand({ ...command, layout })).layout).toBe(layout);
});

test("a member that would ignore a layout gets an entry without one", () => {
  const entry = encodeCommand({ ...command, layout: "whole" }, new Set(["layouts"]));
  expect(Buffer.from(entry)).toEqual(Buffer.from(encodeCommand(command)));
});
