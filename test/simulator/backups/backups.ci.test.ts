import { expect, test } from "vitest";
import { outcomeOf } from "../scenario.ts";
import { EventTrace } from "../trace.ts";
import { backups } from "./backups.ts";

const run = (seed: number) => outcomeOf(backups, seed, () => new EventTrace());

test("every moment that is reported restores exactly, and the seed repeats", async () => {
  const outcome = await run(1);
  expect(outcome.failure).toBeUndefined();
  expect(await run(1)).toEqual(outcome);
});

test.each([2, 3])("every moment that is reported restores exactly (seed %d)", async (seed) => {
  expect((await run(seed)).failure).toBeUndefined();
});
