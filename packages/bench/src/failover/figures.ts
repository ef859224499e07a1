import { median } from "../median.ts";
import type { TimedCall } from "../workload.ts";
import type { FailoverRow } from "./rows.ts";

/** What the caller of one system saw in one trial. */
export interface Outage {
  /** The longest time without an acknowledgement, of those that end after the fault. */
  readonly pauseMs: number;
  readonly failures: number;
  /** The median duration of the acknowledged calls that began in the last quarter of the trial. */
  readonly laterMs: number;
}

/**
 * Judges the calls of a trial, which are in the order of their start.
 * @throws {Error} if the system did not work before the fault, or not again at the end.
 */
export function outageOf(calls: readonly TimedCall[], faultAtMs: number): Outage {
  const before = calls.filter(({ endedMs }) => endedMs <= faultAtMs);
  if (before.length === 0 || before.some(({ isDone }) => !isDone)) {
    throw new Error("writes did not succeed before the fault");
  }
  const done = calls.filter(({ isDone }) => isDone);
  const lateMs = faultAtMs + 0.75 * ((calls.at(-1)?.beganMs ?? 0) - faultAtMs);
  const late = done.filter(({ beganMs }) => beganMs >= lateMs);
  const laterMs = median(late.map(({ beganMs, endedMs }) => endedMs - beganMs));
  if (laterMs === null) throw new Error("no write of the trial's last quarter was acknowledged");
  const timesMs = done.map(({ endedMs }) => endedMs).toSorted((a, b) => a - b);
  // A pause that never ends has lasted at least until the last call began.
  timesMs.push(calls.at(-1)?.beganMs ?? 0);
  const pauseMs = timesMs.reduce((longestMs, atMs, index) => {
    return atMs > faultAtMs ? Math.max(longestMs, atMs - (timesMs[index - 1] ?? atMs)) : longestMs;
  }, 0);
  return { pauseMs, failures: calls.length - done.length, laterMs };
}

/** Reduces one or more trials to a row's figure. */
export function figureOf(trials: readonly Outage[], figure: FailoverRow["figure"]): number {
  const pausesMs = trials.map(({ pauseMs }) => pauseMs);
  switch (figure) {
    case "median":
      return median(pausesMs) ?? 0;
    case "worst":
      return Math.max(...pausesMs);
    case "failed":
      return trials.reduce((sum, { failures }) => sum + failures, 0);
    case "later":
      return median(trials.map(({ laterMs }) => laterMs)) ?? 0;
  }
}
