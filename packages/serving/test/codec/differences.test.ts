import { expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../src/codec/command-codec.ts";

test("the log says whether a difference may take a counter out of its range", () => {
  const [base, data] = [Buffer.from("0"), Buffer.from("1")];
  const operations = [{ kind: "set", path: "/a", data, version: -1, base }] as const;
  const operation = { kind: "multi", operations } as const;
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation };
  expect(decodeCommand(encodeCommand(command)).hasUnboundedSums).toBeUndefined();
  const earlier = encodeCommand({ ...command, hasUnboundedSums: true });
  expect(decodeCommand(earlier).hasUnboundedSums).toBe(true);
});
