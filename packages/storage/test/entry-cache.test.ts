import type { Entry } from "@meridian/consensus";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { EntryCache } from "../src/log/entry-cache.ts";
import { kinds } from "../src/log/record.ts";
import { sampleEntries } from "./samples.ts";

test("the newest entries stay in memory, up to the limit", () => {
  const cache = new EntryCache(10_000);
  for (const entry of sampleEntries(1, 5000, 1, 100)) cache.push(entry);
  const cached = (from: number, to: number): number =>
    sampleEntries(from, to).filter(({ index }) => cache.get(index) !== undefined).length;
  expect(cached(4980, 5000)).toBe(20);
  expect(cached(1, 5000)).toBeLessThan(100);
  cache.truncate(4990);
  expect(cache.get(4990)).toBeUndefined();
  expect(cache.get(4989)?.index).toBe(4989);
  cache.dropBefore(4985);
  expect(cache.get(4984)).toBeUndefined();
  expect(cache.get(4985)?.index).toBe(4985);
});

/** The size of the buffers that the cache keeps alive through the entries that it was given. */
function pinnedBytes(cache: EntryCache, entries: readonly Entry[]): number {
  const kept = entries.filter((entry) => cache.get(entry.index) === entry);
  const buffers = new Set(kept.map(({ data }) => data.buffer));
  const bytes = [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0);
  return kept.reduce((rest, { data }) => rest - data.byteLength, bytes);
}

test("small entries do not keep the pools alive that they are slices of", () => {
  const cache = new EntryCache(1024 * 1024);
  const entries = sampleEntries(1, 500, 1, 1).map((entry) => {
    return { ...entry, data: new Uint8Array(64 * 1024).subarray(0, 1).fill(entry.index) };
  });
  for (const entry of entries) cache.push(entry);
  expect(pinnedBytes(cache, entries)).toBeLessThanOrEqual(512 * 1024);
  expect(cache.slice(1, 500, Infinity)?.map(plain)).toEqual(entries.map(plain));
});

test("entries that fill their buffers are not copied", () => {
  const cache = new EntryCache(1024 * 1024);
  const pool = new Uint8Array(64 * 1024);
  for (let index = 1; index <= 512; index++) {
    const data = pool.subarray((index - 1) * 128, index * 128);
    cache.push({ index, term: 1, kind: "command", data });
  }
  expect(cache.slice(1, 513, Infinity)?.every(({ data }) => data.buffer === pool.buffer)).toBe(
    true,
  );
});

function plain({ data, ...entry }: Entry): unknown {
  return { ...entry, data: Buffer.from(data).toString("hex") };
}

const step = fc.oneof(
  { weight: 12, arbitrary: fc.record({ bytes: fc.nat(300), pool: fc.nat(1500) }) },
  { weight: 1, arbitrary: fc.record({ bytes: fc.nat(3000), pool: fc.nat(3000) }) },
  { weight: 1, arbitrary: fc.record({ truncate: fc.nat(12) }) },
  { weight: 1, arbitrary: fc.record({ keep: fc.nat(12) }) },
);

test("the cache has the same entries, whatever buffers they are slices of", async () => {
  const bytesMax = 2001;
  const property = fc.property(fc.array(step, { minLength: 40, maxLength: 120 }), (steps) => {
    const cache = new EntryCache(bytesMax);
    const read: [Entry | undefined, Entry][] = [];
    let model: Entry[] = [];
    let next = 1;
    let mostPinned = 0;
    let pool = new Uint8Array(0);
    for (const [number, it] of steps.entries()) {
      if ("truncate" in it) {
        next = Math.max(1, next - it.truncate);
        cache.truncate(next);
        model = model.filter(({ index }) => index < next);
      } else if ("keep" in it) {
        cache.dropBefore(next - it.keep);
        model = model.filter(({ index }) => index >= next - it.keep);
      } else {
        if (pool.length < it.bytes || it.pool % 2) pool = new Uint8Array(it.bytes + it.pool);
        const data = pool.subarray(0, it.bytes);
        pool = pool.subarray(it.bytes);
        for (let at = 0; at < data.length; at++) data[at] = number + at;
        const entry = { index: next++, term: 2 ** 40 + number, kind: kinds[number % 3]!, data };
        cache.push(entry);
        model.push(entry);
        const bytes = () => model.reduce((sum, kept) => sum + kept.data.length + 96, 0);
        while (bytes() > bytesMax) model.shift();
        mostPinned = Math.max(mostPinned, pinnedBytes(cache, model));
      }
      const [first] = model;
      expect(cache.firstIndex).toBe(first?.index);
      expect(cache.get(next)).toBeUndefined();
      if (first === undefined) continue;
      expect(cache.slice(first.index - 1, next, Infinity)).toBeUndefined();
      expect(cache.slice(first.index, next, Infinity)?.map(plain)).toEqual(model.map(plain));
      read.push([cache.get(first.index), first]);
    }
    expect(mostPinned).toBeLessThanOrEqual(bytesMax / 2);
    // An entry that was read does not change when the cache uses its memory again.
    for (const [got, expected] of read) expect(plain(got!)).toEqual(plain(expected));
  });
  await fc.assert(property, { numRuns: 60 });
});
