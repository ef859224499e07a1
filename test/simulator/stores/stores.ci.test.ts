import { expect, test } from "vitest";
import { outcomeOf } from "../scenario.ts";
import { EventTrace } from "../trace.ts";
import { stores } from "./stores.ts";

const run = (seed: number) => outcomeOf(stores, seed, () => new EventTrace());

test("stores act as separate servers, and the seed repeats", async () => {
  const outcome = await run(1);
  expect(outcome.failure).toBeUndefined();
  expect(await run(1)).toEqual(outcome);
});

test.each([2, 3])("stores act as separate servers (seed %d)", async (seed) => {
  expect((await run(seed)).failure).toBeUndefined();
});
