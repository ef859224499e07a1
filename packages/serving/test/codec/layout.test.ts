import type { Command } from "@meridian/tree";
import { expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../src/codec/command-codec.ts";

const operation = { kind: "set", path: "/a", data: Buffer.from("1"), version: 0 } as const;
const command: Command = { session: 1, sequence: 1, acknowledged: 0, timeMs: 1, operation };

test.each(["whole", "spread"] as const)("the log keeps the layout %s", (layout) => {
  expect(decodeCommand(encodeCommand({ ...command, layout })).layout).toBe(layout);
});
