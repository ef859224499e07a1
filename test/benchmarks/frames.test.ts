import { expect, test } from "vitest";
import { cases, warmedUp } from "./counts/cases.ts";
import { exactCounters } from "./counts/counter.ts";

/**
 * The totals of each workload: frames from clients, to clients, between members of a region and
 * between regions, then syncs. A commit that changes one says why.
 */
const totals: Readonly<Record<string, readonly number[]>> = {
  "write, one at a time": [150, 150, 934, 0, 450],
  "write, 100 outstanding": [10, 10, 66, 0, 31],
  "write, 30 connections": [600, 600, 531, 0, 363],
  "write by promises": [10, 10, 64, 0, 30],
  "read at a follower": [10, 11, 4, 0, 0],
  "strict read": [10, 11, 67, 0, 0],
  "cached read": [0, 0, 0, 0, 0],
  watch: [20, 220, 126, 0, 60],
  regions: [6, 6, 202, 14, 90],
  global: [4, 4, 62, 82, 28],
  "at rest": [30, 31, 1000, 110, 0],
};

for (const workload of cases.filter(({ hasSocket }) => hasSocket !== true)) {
  test(`frames and syncs are exact: ${workload.name}`, async () => {
    const { ground, run } = await warmedUp(workload);
    const before = ground.tally();
    await run(workload.operations);
    const after = ground.tally();
    const taken = exactCounters.map((one) => `${one} ${(after[one] ?? 0) - (before[one] ?? 0)}`);
    expect(taken).toEqual(exactCounters.map((one, at) => `${one} ${totals[workload.name]?.[at]}`));
  });
}
