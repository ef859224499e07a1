import { expect, test } from "vitest";
import { ampleCapacity, growthBounds, measure } from "../src/health/capacity.ts";

const roomy = 1e12;

/** A tree whose znodes have 100 bytes of data each. */
function treeOf(znodes: number) {
  return {
    heapBytes: 400 * znodes,
    dataBytes: 100 * znodes,
    storedBytes: 0,
    snapshotBytes: 200 * znodes,
  };
}

test.each([
  ["tree", "memory", { heapBytes: Infinity, totalBytes: 1e6 }, roomy],
  ["heap", "memory", { heapBytes: 1e6, totalBytes: roomy }, roomy],
  ["disk", "disk", { heapBytes: roomy, totalBytes: roomy }, 1e6],
] as const)("the %s bound foretells the znode at which growth ends", (name, kind, budget, room) => {
  const space = { roomBytes: room, reserveBytes: 1_000 };
  const bound = growthBounds(treeOf(10), 10, space, budget).find((it) => it.resource === name)!;
  const each = bound.bytesPerZnode + 100 * bound.bytesPerDataByte;
  const last = 10 + Math.ceil((bound.maxBytes - bound.usedBytes) / each);
  const levels = [last - 1, last].map((it) => measure(treeOf(it), space, budget, ampleCapacity));
  expect(levels.map((level) => level[kind])).toEqual(["low", "full"]);
});
