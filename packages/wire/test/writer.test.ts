import * as fc from "fast-check";
import protobuf from "protobufjs";
import { describe, expect, test } from "vitest";
import { type Encodable, EntryKind, type IPeerFrame, PeerFrame } from "../src/index.ts";
import { Writer } from "../src/writer.ts";

const lengths = [0, 1, 127, 128, 16_383, 16_384, 100_000, 3_000_000];

function frameOf(entryBytes: readonly number[]): Encodable<IPeerFrame> {
  const entries = entryBytes.map((length, at) => {
    return { kind: EntryKind.CONFIGURATION, term: at, data: Buffer.alloc(length, at + 1) };
  });
  const forwards = [{ commands: [Buffer.alloc(20_000)] }];
  return { messages: [{ from: "a", entries }, { entries }], forwards };
}

describe("a message in parts", () => {
  test.each([{ entries: [] }, { entries: [100_000] }, { entries: lengths }])(
    "has the same bytes as in a single buffer ($entries)",
    ({ entries }) => {
      const frame = frameOf(entries);
      const parts = PeerFrame.encodeParts(frame);
      expect(Buffer.concat(parts).equals(PeerFrame.encode(frame))).toBe(true);
    },
  );

  test("contains its large values without copies", () => {
    const data = Buffer.alloc(100_000);
    const parts = PeerFrame.encodeParts({ forwards: [{ commands: [data] }] });
    expect(parts.some(({ buffer }) => buffer === data.buffer)).toBe(true);
  });
});

test("the room before a message is not part of it", () => {
  const frame = frameOf(lengths);
  const bytes = Buffer.concat(PeerFrame.encodeParts(frame, 5));
  expect(bytes.subarray(5).equals(PeerFrame.encode(frame))).toBe(true);
});

describe("the bytes are those of protobufjs", () => {
  test.each([
    ["uint32", fc.integer({ min: 0, max: 2 ** 32 - 1 })],
    ["uint64", fc.maxSafeNat()],
    ["int32", fc.integer()],
    ["sint32", fc.integer()],
    ["sint64", fc.maxSafeInteger()],
    ["double", fc.double({ noNaN: true })],
  ] as const)("for %s", async (type, numbers) => {
    const tags = fc.integer({ min: 8, max: 2 ** 32 - 1 });
    await fc.assert(
      fc.property(tags, numbers, (tag, value) => {
        const writer = new Writer();
        writer[type](tag, value);
        expect(writer.take()).toEqual(protobuf.Writer.create().uint32(tag)[type](value).finish());
      }),
      { numRuns: 1_000 },
    );
  });

  test("for strings and bytes of any length, at any depth", async () => {
    const nearPowers = fc.tuple(fc.nat(21), fc.nat(12)).map(([bits, less]) => 2 ** bits - less);
    const level = fc.tuple(fc.string({ unit: "binary", maxLength: 60, size: "max" }), nearPowers);
    const writer = new Writer();
    await fc.assert(
      fc.property(fc.array(level, { maxLength: 4 }), (levels) => {
        const reference = protobuf.Writer.create();
        const starts = levels.map(([text, length], depth) => {
          const data = Buffer.alloc(Math.max(0, length), depth + 1);
          reference.uint32(10).fork().uint32(18).string(text).uint32(26).bytes(data);
          const start = writer.begin(10);
          writer.string(18, text);
          writer.bytes(26, data);
          return start;
        });
        for (const start of starts.toReversed()) {
          reference.ldelim().uint32(32).bool(true);
          writer.end(start);
          writer.bool(32, true);
        }
        expect(writer.take().equals(reference.finish())).toBe(true);
      }),
      { numRuns: 300 },
    );
  });
});
