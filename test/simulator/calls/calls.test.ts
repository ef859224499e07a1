import { expect, test } from "vitest";
import { outcomeOf } from "../scenario.ts";
import { EventTrace } from "../trace.ts";
import { calls } from "./calls.ts";

const run = (seed: number) => outcomeOf(calls, seed, () => new EventTrace());

test("a seed repeats", async () => {
  expect(await run(3)).toEqual(await run(3));
});

// A seed fixes its fault. What else it exercises shifts with any change of the sources.
test("no rule on calls is broken by a pause, a hang, a deposed leader or a move", async () => {
  const exercised: string[] = [];
  for (const seed of [3, 4, 5, 15]) {
    const { failure, counts } = await run(seed);
    expect(failure, `seed ${seed}`).toBeUndefined();
    exercised.push(...Object.keys(counts));
  }
  const faults = ["paused", "hanging", "deposed", "move"].map((fault) => `fault: ${fault}`);
  expect(exercised).toEqual(
    expect.arrayContaining([...faults, "contended locks", "late renewals"]),
  );
});
