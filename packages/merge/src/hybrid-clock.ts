import { compareTimes, type HybridTime } from "./stamp.ts";

/** Maximum lead of a remote timestamp that the local clock still follows. */
export const driftMaxMs: number = 60_000;

/** The clock before its first event. */
export const hybridStart: HybridTime = { ms: 0, counter: 0 };

/**
 * Time of a new local event: later than everything seen so far, and as close to the wall clock as
 * that permits. Kulkarni et al., "Logical Physical Clocks", 2014.
 */
export function tick(clock: HybridTime, wallMs: number): HybridTime {
  return wallMs > clock.ms
    ? { ms: wallMs, counter: 0 }
    : { ms: clock.ms, counter: clock.counter + 1 };
}

/**
 * Advances the clock to a remote timestamp, so that later local events order after it. Timestamps
 * more than `driftMaxMs` ahead of the wall clock are ignored, so that one bad clock cannot skew the
 * rest. A caller that overwrites a value with such a timestamp must pick a later one itself.
 */
export function observe(clock: HybridTime, seen: HybridTime, wallMs: number): HybridTime {
  if (seen.ms > wallMs + driftMaxMs) return clock;
  return compareTimes(seen, clock) > 0 ? { ms: seen.ms, counter: seen.counter } : clock;
}
