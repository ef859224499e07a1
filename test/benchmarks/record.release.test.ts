/** Checks the record of the baseline's counts, which the guards trust. */
import { expect, test } from "vitest";
import { hasEarlierRelease } from "../system/support/earlier-release.ts";
import { baseline } from "./baseline/baseline.ts";
import { countingHash, nodeHash } from "./baseline/conditions.ts";
import { counted, readRecord } from "./baseline/record.ts";
import * as counts from "./counts/comparison.ts";
import * as lone from "./lone/cost.ts";

const record = readRecord();

test("the record is of today's baseline, workloads and dependencies", () => {
  expect(record.counting, "run `npm run benchmark:record`").toBe(countingHash(baseline));
});

test("the record agrees with a new count of the baseline", async ({ skip }) => {
  skip(record.node !== nodeHash(), "the record is of another build of Node");
  skip(!hasEarlierRelease(baseline), `needs commit ${baseline} in the repository's history`);
  expect(counts.grown(await counted.counts(), record.counts)).toEqual([]);
  expect(lone.grown(await counted.lone(), record.lone)).toEqual([]);
}, 900_000);
