import { setTimeout as sleep } from "node:timers/promises";
import type { LoadResult } from "../workload.ts";
import { ClosedLoop, type Send } from "./closed-loop.ts";
import { OpenLoop } from "./open-loop.ts";
import { Tally } from "./tally.ts";

/** Callbacks and cancellation for `drive`. */
export interface DriveEvents {
  /** Called when the warm-up ends. */
  readonly onMeasuring: (tally: Tally) => void;
  /** Called when the measurement ends. */
  readonly onMeasured?: (tally: Tally) => void;
  /** Ends the load early. The result covers the operations counted so far. */
  readonly signal?: AbortSignal | undefined;
}

/** The intensity and duration of a load. See `Workload`. */
export interface Load {
  readonly outstanding: number;
  /** Rate of an open loop, or undefined for a closed loop. */
  readonly ratePerSecond?: number | undefined;
  readonly warmUpSeconds: number;
  readonly seconds: number;
}

/** Generates load with one sender per connection, and returns the result. */
export async function drive(
  senders: readonly Send[],
  load: Load,
  events: DriveEvents,
): Promise<LoadResult> {
  const { outstanding, ratePerSecond, warmUpSeconds, seconds } = load;
  const tally = new Tally();
  const { promise: failed, reject: fail } = Promise.withResolvers<never>();
  const options = { outstandingMax: outstanding };
  const loop =
    ratePerSecond === undefined
      ? new ClosedLoop(senders, outstanding, tally)
      : new OpenLoop(senders, { ...options, ratePerSecond }, tally, (error) => fail(error));
  await Promise.race([failed, rest(warmUpSeconds, events.signal)]);
  tally.begin();
  events.onMeasuring(tally);
  await Promise.race([failed, rest(seconds, events.signal)]);
  const result = tally.result();
  events.onMeasured?.(tally);
  await Promise.race([failed, loop.stop()]);
  return result;
}

/** Resolves after `seconds`, or as soon as the signal is aborted. */
function rest(seconds: number, signal: AbortSignal | undefined): Promise<void> {
  return sleep(seconds * 1_000, undefined, { signal }).catch(() => undefined);
}
