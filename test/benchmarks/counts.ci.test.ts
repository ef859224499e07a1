import { expect, test } from "vitest";
import { baseline } from "./baseline/baseline.ts";
import { baselineOf, hasBaseline } from "./baseline/record.ts";
import { measure } from "./counts/child.ts";
import { grown, summaryOf } from "./counts/comparison.ts";

test("no operation takes over 10 % more than in the baseline", async ({ skip }) => {
  skip(!hasBaseline(), `needs commit ${baseline} in the repository's history`);
  const measured = await measure([]);
  expect(grown(await baselineOf("counts"), measured.map(summaryOf))).toEqual([]);
}, 900_000);
