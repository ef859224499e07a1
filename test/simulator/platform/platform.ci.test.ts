import { expect, test } from "vitest";
import { type Outcome, outcomeOf } from "../scenario.ts";
import { EventTrace } from "../trace.ts";
import { platform } from "./platform.ts";

function run(seed: number): Promise<Outcome> {
  return outcomeOf(platform, seed, () => new EventTrace());
}

test("a platform under faults says nothing false, loses nothing and recovers", async () => {
  const outcomes: Outcome[] = [];
  for (const seed of [1, 2]) outcomes.push(await run(seed));
  for (const { seed, failure } of outcomes) expect(failure, `seed ${seed}`).toBeUndefined();
  // Every run exercises all tiers. The faults vary with the seed.
  for (const kind of ["strictWrites", "mirrored", "watchEvents", "reads:edge:eventual"]) {
    for (const { seed, counts } of outcomes) {
      expect(counts[kind] ?? 0, `${kind} of seed ${seed}`).toBeGreaterThan(0);
    }
  }
  // A seed always produces the same run, whatever ran before it.
  expect((await run(1)).hash).toBe(outcomes[0]?.hash);
});
