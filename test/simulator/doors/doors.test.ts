import { expect, test } from "vitest";
import { outcomeOf } from "../scenario.ts";
import { EventTrace } from "../trace.ts";
import { doors } from "./doors.ts";

const run = (seed: number) => outcomeOf(doors, seed, () => new EventTrace());

test("no call fails when the leader's site falls silent, and the seed repeats", async () => {
  const outcome = await run(7);
  expect(outcome.failure).toBeUndefined();
  expect(outcome.counts).toMatchObject({ "fault: silent": 1 });
  expect(await run(7)).toEqual(outcome);
});

test("no call fails when the leader's site is killed", async () => {
  const { failure, counts } = await run(6);
  expect(failure).toBeUndefined();
  expect(counts).toMatchObject({ "fault: killed": 1 });
});
