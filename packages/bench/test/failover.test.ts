import { expect, test } from "vitest";

import { figureOf, outageOf } from "../src/failover/figures.ts";

/** A call every 100 ms for ten seconds. `endOf` returns undefined for one that fails at once. */
function calls(endOf: (beganMs: number) => number | undefined) {
  return Array.from({ length: 101 }, (_, at) => {
    const [beganMs, endedMs] = [100 * at, endOf(100 * at)];
    return { beganMs, endedMs: endedMs ?? beganMs + 1, isDone: endedMs !== undefined };
  });
}

test("calls that wait make a pause, and no failure", () => {
  const held = calls((atMs) => (atMs < 2_000 ? atMs + 10 : Math.max(5_000, atMs + 30)));
  expect(outageOf(held, 2_000)).toEqual({ pauseMs: 3_090, failures: 0, laterMs: 30 });
});

test("quick errors do not shorten a pause, even one that begins long after the fault", () => {
  const refused = calls((atMs) => (atMs >= 4_000 && atMs < 5_000 ? undefined : atMs + 10));
  expect(outageOf(refused, 2_000)).toEqual({ pauseMs: 1_100, failures: 10, laterMs: 10 });
});

test("a pause that begins late and never ends counts", () => {
  const lastMs = calls((atMs) => atMs).at(-1)!.beganMs;
  const ended = calls((atMs) => (atMs <= lastMs - 500 ? atMs : undefined));
  expect(outageOf(ended, 2_000).pauseMs).toBe(500);
});

test("a stall before the fault is no pause", () => {
  const stalled = calls((atMs) => (atMs === 0 ? 0 : Math.max(1_500, atMs)));
  expect(outageOf(stalled, 2_000).pauseMs).toBe(100);
});

test.each([
  [(atMs: number) => (atMs < 3_000 ? atMs : undefined), "last quarter"],
  [(atMs: number) => (atMs === 500 ? undefined : atMs), "before the fault"],
])("a system that does not work at both ends of a trial has no figure (%#)", (endOf, text) => {
  expect(() => outageOf(calls(endOf), 2_000)).toThrow(text);
});

test("one bad trial shows in the worst pause and in the failed calls", () => {
  const good = { pauseMs: 1, failures: 0, laterMs: 2 };
  const trials = [good, { pauseMs: 9, failures: 7, laterMs: 8 }, good];
  const figures = ["median", "worst", "failed", "later"] as const;
  expect(figures.map((figure) => figureOf(trials, figure))).toEqual([1, 9, 7, 2]);
});
