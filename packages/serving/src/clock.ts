import { uptime } from "node:os";
import { afterDelay, type TransportClock } from "@meridian/transport";
import { LongWork } from "./long-work.ts";

/**
 * The source of time and scheduling. It is injected, so that a whole fleet can run on virtual time.
 */
export interface Clock extends TransportClock {
  /** Unix time in milliseconds. Used only for display, ctime and the hybrid logical clock. */
  wallMs(): number;
  /**
   * Total time that the machine has been suspended since boot, during which the monotonic clock
   * stops. Absent if unknown.
   */
  sleptMs?(): number;
  /** Runs `callback` after all input that has already arrived. */
  defer(callback: () => void): void;
  /**
   * Calls `callback` every `periodMs`. All callers with the same period fire together, so that a
   * process with many nodes wakes up only once. If absent, each caller has its own timer.
   */
  inStep?(periodMs: number, callback: () => void): () => void;
  /**
   * Runs one step of a long-running task after all input that has already arrived. The steps of all
   * callers share a few milliseconds per turn. If absent, each step is deferred individually.
   */
  inTurn?(step: () => void): void;
}

/** The clock backed by the machine's time and the Node.js event loop. */
export const systemClock: Clock = {
  nowMs: () => performance.now(),
  // A time before 1970 means that the clock is unset, and records cannot store such a time.
  wallMs: () => Math.max(0, Date.now()),
  // The system uptime includes the time spent suspended.
  sleptMs: () => uptime() * 1000 - Number(process.hrtime.bigint() / 1_000_000n),
  after: afterDelay,
  defer(callback) {
    setImmediate(callback);
  },
  inStep(periodMs, callback) {
    const beat = beats.getOrInsertComputed(periodMs, () => new Beat(periodMs));
    return beat.add(callback);
  },
  inTurn: (step) => longWork.add(step),
};

/** Schedules the long-running tasks of all nodes in this process. */
const longWork = new LongWork(() => performance.now(), setImmediate);

/** Node.js timers count whole milliseconds and may fire up to two milliseconds early. */
const earlyMsMax = 2;

/** The shared timers, by period. */
const beats = new Map<number, Beat>();

/** A process-wide timer, shared by all callers with the same period. */
class Beat {
  readonly #periodMs: number;
  readonly #callbacks = new Set<{ readonly callback: () => void }>();
  #timer: NodeJS.Timeout | undefined;

  constructor(periodMs: number) {
    this.#periodMs = periodMs;
  }

  add(callback: () => void): () => void {
    const entry = { callback };
    this.#callbacks.add(entry);
    if (this.#timer === undefined) this.#wait();
    return () => {
      this.#callbacks.delete(entry);
      if (this.#callbacks.size > 0) return;
      clearTimeout(this.#timer);
      this.#timer = undefined;
    };
  }

  /** Fires at multiples of the period, so a long period coincides with each of its divisors. */
  #wait(): void {
    const leftMs = this.#periodMs - (performance.now() % this.#periodMs);
    const delayMs = leftMs < earlyMsMax ? leftMs + this.#periodMs : leftMs;
    this.#timer = setTimeout(() => this.#run(), delayMs);
  }

  #run(): void {
    this.#wait();
    for (const { callback } of this.#callbacks) callback();
  }
}

/**
 * Calls `callback` every `periodMs` until the returned function is called. Missed calls are
 * skipped.
 */
export function every(clock: Clock, periodMs: number, callback: () => void): () => void {
  let cancel = clock.after(periodMs, run);
  function run(): void {
    cancel = clock.after(periodMs, run);
    callback();
  }
  return () => cancel();
}

/** Like `every`, for work whose phase does not matter. It shares a timer; see `Clock.inStep`. */
export function inStep(clock: Clock, periodMs: number, callback: () => void): () => void {
  return clock.inStep?.(periodMs, callback) ?? every(clock, periodMs, callback);
}

/** Runs one step of a long-running task. See `Clock.inTurn`. */
export function inTurn(clock: Clock, step: () => void): void {
  if (clock.inTurn === undefined) clock.defer(step);
  else clock.inTurn(step);
}

/** Resolves after `forMs` milliseconds. */
export function sleep(clock: Clock, forMs: number): Promise<void> {
  return new Promise((resolve) => clock.after(forMs, resolve));
}
