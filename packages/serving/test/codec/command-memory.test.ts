import { expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../src/codec/command-codec.ts";

test("commands keep no buffers alive that hold the answers sent between them", () => {
  const commands = Array.from({ length: 1_000 }, (_, sequence) => {
    for (let answer = 0; answer < 20; answer++) Buffer.allocUnsafe(3_500);
    const operation = {
      kind: "set",
      path: "/a",
      data: Uint8Array.of(sequence),
      version: -1,
    } as const;
    return encodeCommand({ session: 1, sequence, acknowledged: 0, timeMs: 1, operation });
  });
  const own = commands.reduce((sum, { byteLength }) => sum + byteLength, 0);
  const buffers = [...new Set(commands.map(({ buffer }) => buffer))];
  expect(buffers.reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(2 * own);
  expect(commands.map((bytes) => decodeCommand(bytes).sequence)).toEqual([...commands.keys()]);
});
