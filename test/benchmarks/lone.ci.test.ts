import { expect, test } from "vitest";
import { baseline } from "./baseline/baseline.ts";
import { baselineOf, hasBaseline } from "./baseline/record.ts";
import { count, grown } from "./lone/cost.ts";

test("no lone operation takes over 10 % more than in the baseline", async ({ skip }) => {
  skip(process.platform !== "linux", "needs /proc");
  skip(!hasBaseline(), `needs commit ${baseline} in the repository's history`);
  const former = await baselineOf("lone");
  const counted = await count();
  expect(Object.keys(counted)).toEqual(Object.keys(former));
  expect(grown(former, counted)).toEqual([]);
}, 900_000);
