import { type MeasuredLoad, rampUpSeconds, type Stage } from "../row.ts";
import type { System } from "../system.ts";
import type { Workload } from "../workload.ts";
import { distributionOf } from "./samples.ts";

/** One of two clusters that are compared, and its load. */
export interface Side {
  readonly system: System;
  readonly load: Omit<Workload, "warmUpSeconds" | "seconds">;
}

/** The results of two consecutive turns, in the order of the sides. */
export type Pair = readonly [MeasuredLoad, MeasuredLoad];

/**
 * Loads two clusters in alternating turns, so that other work on the machine affects both. The
 * first pair of turns is a warm-up, and is not returned. A turn lasts `length` standard turns.
 */
export async function alternate(
  stage: Stage,
  one: Side,
  other: Side,
  length = 1,
): Promise<readonly Pair[]> {
  // The number of pairs is odd, so that the median is an actual sample.
  const pairs = stage.rounds % 2 === 1 ? stage.rounds : stage.rounds + 1;
  const results: Pair[] = [];
  for (let pair = 0; pair <= pairs; pair += 1) {
    const warmUpSeconds = Math.min(stage.warmUpSeconds, pair === 0 ? Infinity : rampUpSeconds);
    const turn = ({ system, load }: Side): Promise<MeasuredLoad> =>
      stage.load(system, { ...load, warmUpSeconds, seconds: stage.seconds * length });
    const isReversed = pair % 2 === 1;
    const earlier = await turn(isReversed ? other : one);
    const later = await turn(isReversed ? one : other);
    const result: Pair = isReversed ? [later, earlier] : [earlier, later];
    if (pair > 0) results.push(result);
    const costs = result.map((each) => each.serverProcessorUsPerOperation.toFixed(1));
    stage.say(`server µs per ${one.load.kind}: ${costs.join(" and ")}`);
  }
  return results;
}

/** Returns the median of a figure that each pair yields. */
export function medianOf(results: readonly Pair[], figure: (pair: Pair) => number): number {
  return distributionOf(results.map(figure)).p50;
}
