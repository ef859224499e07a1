import { type Clock, systemClock } from "@meridian/serving";
import { retries, Retry } from "@meridian/transport";

/** A door's sources of time and randomness. A simulation passes its own. */
export interface Runtime {
  readonly clock: Clock;
  /** Returns a number in `[0, 1)`. Secrets do not come from it. */
  readonly random: () => number;
}

/** The machine's time and randomness. */
export const systemRuntime: Runtime = { clock: systemClock, random: Math.random };

/** Returns a schedule for attempts. */
export function retryOf({ clock, random }: Runtime, why: keyof typeof retries = "failure"): Retry {
  return new Retry({ after: (ms, task) => clock.after(ms, task), random }, retries[why]);
}
