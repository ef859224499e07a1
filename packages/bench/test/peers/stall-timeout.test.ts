import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { StallTimeout } from "../../src/peers/stall-timeout.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("requests are given up only while nothing at all is answered", () => {
  const givenUp: number[] = [];
  const stallTimeout = new StallTimeout([
    { giveUpOldest: (olderThanMs) => givenUp.push(olderThanMs) },
  ]);
  const go = (ms: number): void => void vi.advanceTimersByTime(ms);
  for (let round = 0; round < 10; round += 1) {
    go(400);
    stallTimeout.onSuccess();
  }
  expect(givenUp).toEqual([]);
  go(2_000);
  const during = givenUp.length;
  expect(during).toBeGreaterThan(50);
  expect(Math.min(...givenUp)).toBeGreaterThanOrEqual(100);
  stallTimeout.onSuccess();
  go(400);
  expect(givenUp.length).toBe(during);
  stallTimeout.stop();
  go(10_000);
  expect(givenUp.length).toBe(during);
});
