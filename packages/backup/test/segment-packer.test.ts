import { createCipheriv } from "node:crypto";
import { constants, gunzipSync, gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { linesOf, type Transaction } from "../src/archive/format.ts";
import { intactStart } from "../src/archive/intact-start.ts";
import { SegmentPacker } from "../src/archive/segment-packer.ts";

const noise = createCipheriv("aes-128-ctr", Buffer.alloc(16), Buffer.alloc(16));
const random = (): Buffer => noise.update(Buffer.alloc(6_000));

function transactionsOf(count: number, dataOf: (at: number) => Buffer): Transaction[] {
  return Array.from({ length: count }, (_, at) => {
    const node = { path: `/größe/😀${at}`, data: dataOf(at).toString("base64") };
    return { timeMs: at, position: "", nodes: [node] };
  });
}

test("a reused buffer changes no earlier result, and adds nothing to a later one", () => {
  const packer = new SegmentPacker();
  const batches = [3, 400, 1, 20].map((count) => transactionsOf(count, random));
  const segment = Buffer.concat(batches.map((batch) => packer.pack(batch)));
  expect(linesOf(gunzipSync(segment))).toEqual(batches.flat());
  expect(intactStart(segment)).toEqual(batches.flat());
});

test("random values are not searched for repetition, and take no more room for that", () => {
  const packed = new SegmentPacker().pack(transactionsOf(400, random));
  const unsearched = gzipSync(gunzipSync(packed), { strategy: constants.Z_HUFFMAN_ONLY });
  expect(packed.equals(unsearched)).toBe(true);
  expect(packed.length).toBeLessThan(1.02 * 400 * 6_000);
});

test("values that repeat are compressed, also after random ones", () => {
  const same = random();
  const packed = new SegmentPacker().pack(
    transactionsOf(400, (at) => (at < 200 ? random() : same)),
  );
  expect(packed.length).toBeLessThan(0.55 * 400 * 6_000);
});
