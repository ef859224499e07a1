import { expect, test } from "vitest";
import { outcomeOf } from "../scenario.ts";
import { EventTrace } from "../trace.ts";
import { doors } from "./doors.ts";

const run = (seed: number) => outcomeOf(doors, seed, () => new EventTrace());

test("no call fails when the leader's site falls silent, and the seed repeats", async () => {
  const outcome = await run(8);
  expect(outcome.failure).toBeUndefined();
  expect(outcome.counts).toMatchObject({ "fault: silent": 1 });
  expect(await run(8)).toEqual(outcome);
});

test.each([
  ["killed", 7],
  ["paused", 23],
  ["stopped", 27],
  ["stopped", 34],
])("no call fails when the leader's site is %s (seed %d)", async (fault, seed) => {
  const { failure, counts } = await run(seed);
  expect(failure).toBeUndefined();
  expect(counts).toMatchObject({ [`fault: ${fault}`]: 1 });
});

test.each([
  ["killed", 14],
  ["paused", 16],
])("no call fails when a follower is %s (seed %d)", async (fault, seed) => {
  const { failure, counts } = await run(seed);
  expect(failure).toBeUndefined();
  expect(counts).toMatchObject({ [`fault: ${fault}`]: 1, "lost followers": 1 });
});
