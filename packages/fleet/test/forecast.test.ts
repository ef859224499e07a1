import type { GrowthSample } from "@meridian/metrics";
import { expect, test } from "vitest";

import { forecast, type Measure } from "../src/plan/forecast.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/**
 * Samples over `count` hours from a node that gains 24 MB of memory per day and restarts every 30
 * hours.
 */
function hours(count: number): readonly GrowthSample[] {
  return Array.from({ length: count }, (_, at) => {
    const uptimeMs = ((at % 30) + 1) * hourMs;
    return {
      atMs: at * hourMs,
      znodes: 1_000 + at,
      dataBytes: 5_000,
      memoryBytes: 100e6 + at * 1e6 - (at % 30 === 0 ? 90e6 : 0),
      diskFreeBytes: 1e9 - at * 2e6,
      operations: uptimeMs / 100,
      cpuMs: uptimeMs / 4,
      uptimeMs,
    };
  });
}

function trend(count: number, measure: Measure, limit?: number) {
  const bounds = limit === undefined ? {} : { [measure]: limit };
  return forecast(hours(count), bounds).trends.find((each) => each.measure === measure);
}

test("a line through the samples meets the limit, whatever restarts did to them", () => {
  const count = 4 * 24 + 1;
  const memory = trend(count, "memory", 316e6);
  expect(memory?.perDay).toBeCloseTo(24e6, -3);
  expect((memory?.metMs ?? 0) / dayMs).toBeCloseTo(9, 1);
  // 808 MB are free, and usage grows by 48 MB per day.
  expect((trend(count, "disk")?.metMs ?? 0) / dayMs).toBeCloseTo(4 + 808 / 48, 1);
  expect(trend(count, "processor", 1)).toMatchObject({ now: 0.25, metMs: undefined });
  expect(trend(count, "operations")?.now).toBeCloseTo(10);
});

test("nothing is foretold from less than a day, nor further than the samples carry", () => {
  expect(forecast(hours(24), {}).trends).toEqual([]);
  expect(forecast([], {})).toEqual({ spanMs: 0, horizonMs: 0, trends: [] });
  expect(trend(25, "memory", 1e9)).toMatchObject({ metMs: undefined });
  expect(trend(25, "nodes", 1_000)?.metMs).toBe(24 * hourMs);
});

test("the tree reaches the bound at which writes are refused, long before the machine's", () => {
  // The tree gains 24 znodes of 1,000 bytes a day, and has 240,000 bytes left.
  const tree = { resource: "tree", usedBytes: 760e3, maxBytes: 1e6 };
  const bound = { ...tree, bytesPerZnode: 1_000, bytesPerDataByte: 1 };
  const found = (limits: object, usedBytes = bound.usedBytes) => {
    const { trends } = forecast(hours(49), limits, [{ ...bound, usedBytes }]);
    return trends.find(({ measure }) => measure === "tree");
  };
  expect(found({ memory: 16e9 })).toMatchObject({ now: 760e3, limit: 1e6, metMs: 12 * dayMs });
  expect(found({ tree: 2e6 })?.metMs).toBe(12 * dayMs);
  expect(found({ tree: 784e3 })?.metMs).toBe(3 * dayMs);
  // An import since the last sample has filled it.
  expect(found({}, 1e6)?.metMs).toBe(2 * dayMs);
});

test("a disk is full when it has no room for the next snapshot, which grows too", () => {
  // Of 904 MB, 600 are left. A day takes 48 MB of them, and adds 12 MB to the snapshot.
  const disk = { resource: "disk", usedBytes: 200e6, maxBytes: 800e6 };
  const bound = { ...disk, bytesPerZnode: 0.5e6, bytesPerDataByte: 1.25 };
  const found = (limits: object) => {
    return forecast(hours(49), limits, [bound]).trends.filter(({ measure }) => measure === "disk");
  };
  expect(found({})).toMatchObject([{ now: 904e6, limit: 304e6, metMs: 12 * dayMs }]);
  expect(found({ disk: 808e6 })).toMatchObject([{ limit: 808e6, metMs: 4 * dayMs }]);
});
