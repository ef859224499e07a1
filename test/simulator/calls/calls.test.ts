import { expect, test } from "vitest";
import { outcomeOf } from "../scenario.ts";
import { EventTrace } from "../trace.ts";
import { calls } from "./calls.ts";

const run = (seed: number) => outcomeOf(calls, seed, () => new EventTrace());

test("locks and late renewals outlive a paused voter, and the seed repeats", async () => {
  const outcome = await run(3);
  expect(outcome.failure).toBeUndefined();
  expect(Object.keys(outcome.counts)).toEqual(
    expect.arrayContaining(["fault: paused", "contended locks", "late renewals"]),
  );
  expect(await run(3)).toEqual(outcome);
});

test.each([
  ["hanging", 4],
  ["deposed", 5],
  ["move", 15],
])("no rule on calls is broken by the fault %s (seed %d)", async (fault, seed) => {
  const { failure, counts } = await run(seed);
  expect(failure).toBeUndefined();
  expect(counts).toMatchObject({ [`fault: ${fault}`]: 1 });
});
