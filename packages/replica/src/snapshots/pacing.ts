import { type Clock, sleep } from "@meridian/serving";

/** Maximum pause after a slice of bulk work. */
const restMsMax = 20;

/** Yields to the event loop, so that other pending work can run. */
export function yieldTurn(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.defer(resolve));
}

/** Leaves the processor to other work for twice as long as a slice took, and at least a turn. */
export function restAfter(clock: Clock, sliceMs: number): Promise<void> {
  const ms = Math.min(2 * sliceMs, restMsMax);
  return ms < 1 ? yieldTurn(clock) : sleep(clock, ms);
}
