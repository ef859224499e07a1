import { monitorEventLoopDelay } from "node:perf_hooks";
import type { LoopDelay } from "@meridian/serving";

/**
 * Sampling interval for event loop delay. Each sample wakes the process: at 50 Hz, sampling caused
 * a third of an idle platform's wakeups. Shorter stalls may be missed, but not those long enough to
 * affect leases and elections.
 */
const resolutionMs = 100;
/** Length of a measurement window. Results cover the current and previous windows. */
const periodMs = 60_000;

/**
 * Returns the event loop delay over the last one to two minutes. Monitoring starts on the first
 * call and is shared by all nodes in the process.
 */
export function loopDelay(): LoopDelay {
  watching ??= new LoopWatch();
  return watching.delay;
}

let watching: LoopWatch | undefined;

class LoopWatch {
  readonly #histogram = monitorEventLoopDelay({ resolution: resolutionMs });
  #before: LoopDelay = { p99Us: 0, maxUs: 0 };

  constructor() {
    this.#histogram.enable();
    setInterval(() => this.#turn(), periodMs).unref();
  }

  get delay(): LoopDelay {
    const now = this.#now();
    return {
      p99Us: Math.max(now.p99Us, this.#before.p99Us),
      maxUs: Math.max(now.maxUs, this.#before.maxUs),
    };
  }

  #turn(): void {
    this.#before = this.#now();
    this.#histogram.reset();
  }

  #now(): LoopDelay {
    const { count, max } = this.#histogram;
    if (count === 0) return { p99Us: 0, maxUs: 0 };
    return { p99Us: lateUs(this.#histogram.percentile(99)), maxUs: lateUs(max) };
  }
}

/**
 * Converts a histogram value, which is a whole sampling interval in nanoseconds, to a delay in
 * microseconds.
 */
function lateUs(intervalNs: number): number {
  return Math.max(0, Math.round(intervalNs / 1_000 - resolutionMs * 1_000));
}
