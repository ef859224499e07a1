import { expect, test } from "vitest";

import { StoreActivity } from "../src/observability/store-activity.ts";

test("rates and latencies cover the last minute, and then return to nothing", () => {
  const activity = new StoreActivity(0);
  // Five writes a second for two minutes, each within the second bucket.
  const tallyAt = (seconds: number) => {
    const writes = 5 * Math.min(seconds, 120);
    return { reads: 0, writes, refusals: 0, buckets: [0, writes] };
  };
  const seen = Array.from({ length: 181 }, (_, seconds) => {
    activity.sample(1_000 * seconds, () => new Map([["a", tallyAt(seconds)]]));
    return activity.of("a", tallyAt(seconds), 1_000 * seconds);
  });
  expect(new Set(seen.slice(1, 121).map(({ rates }) => rates.writesPerSecond))).toEqual(
    new Set([5]),
  );
  expect(seen[120]?.latencies).toEqual([{ boundUs: 1_000, count: 250 }]);
  expect(seen[180]).toMatchObject({ rates: { writesPerSecond: 0 }, latencies: [] });
});
