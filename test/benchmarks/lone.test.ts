import { expect, test } from "vitest";
import { hasEarlierRelease } from "../system/support/earlier-release.ts";
import { count, grown } from "./lone/cost.ts";
import { lastRelease, releasedCounts } from "./release/released-counts.ts";

test("no lone operation takes over 10 % more than in the last release", async ({ skip }) => {
  skip(process.platform !== "linux", "needs /proc");
  skip(!hasEarlierRelease(lastRelease), `needs commit ${lastRelease} in the repository's history`);
  const [released, counted] = [await releasedCounts("lone", count), await count()];
  expect(Object.keys(counted)).toEqual(Object.keys(released));
  expect(grown(released, counted)).toEqual([]);
}, 900_000);
