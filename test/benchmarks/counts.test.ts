import { expect, test } from "vitest";
import { hasEarlierRelease } from "../system/support/earlier-release.ts";
import { measure, measureRelease } from "./counts/child.ts";
import { grown } from "./counts/comparison.ts";
import { lastRelease } from "./release/released-counts.ts";

test("no operation takes over 10 % more than in the last release", async ({ skip }) => {
  skip(!hasEarlierRelease(lastRelease), `needs commit ${lastRelease} in the repository's history`);
  expect(grown(await measureRelease([]), await measure([]))).toEqual([]);
}, 900_000);
