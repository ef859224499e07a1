import { expect, test } from "vitest";
import { outcomeOf } from "../scenario.ts";
import { EventTrace } from "../trace.ts";
import { degraded } from "./degraded.ts";

const run = (seed: number) => outcomeOf(degraded, seed, () => new EventTrace());

test.for([1, 15, 38, 49])("the SDK keeps its word in a partition: seed %i", async (seed) => {
  expect((await run(seed)).failure).toBeUndefined();
});

test("a seed repeats", async () => {
  expect(await run(26)).toEqual(await run(26));
});
