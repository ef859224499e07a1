import { readFileSync } from "node:fs";
import { availableParallelism, loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

/** Minimum and maximum pause between probes. */
const pauseMsMin = 25;
const pauseMsMax = 500;

/** An idle machine may be this many times slower than the one that the limits were tuned on. */
const slowerMax = 4;

/**
 * Estimated slowdown compared with an idle machine, at least 1: the runnable processes per core,
 * now or over the last minute.
 */
function slowness(): number {
  const [lastMinute = 0] = loadavg();
  return Math.max(1, Math.max(runningNow() ?? 0, lastMinute) / availableParallelism());
}

/** Scales the timeout of a call by the machine's load. It ends a hang, and is never asserted. */
export function patienceMs(idleMs: number): number {
  return Math.ceil(idleMs * slowness());
}

/**
 * Polls until the probe returns a value other than undefined, and returns that value. The deadline
 * is extended while the machine is busy, because everything is slower then. Between probes it
 * pauses for as long as a probe took, to leave CPU time for the work being awaited.
 * @param deadlineMs the time limit on an idle machine.
 * @throws {Error} on timeout, with the awaited condition and the probe's last failure.
 */
export async function until<T>(
  what: string,
  deadlineMs: number,
  probe: () => T | undefined | Promise<T | undefined>,
): Promise<T> {
  const startedMs = performance.now();
  let leftMs = slowerMax * deadlineMs;
  let cause: unknown;
  for (let nowMs = startedMs; ;) {
    const askedMs = nowMs;
    try {
      const answer = await probe();
      if (answer !== undefined) return answer;
      cause = undefined;
    } catch (error) {
      cause = error;
    }
    if (leftMs < 0) {
      const waitedMs = Math.round(performance.now() - startedMs);
      throw new Error(`not within ${waitedMs} ms: ${what}`, { cause });
    }
    const tookMs = performance.now() - askedMs;
    await sleep(Math.min(pauseMsMax, Math.max(pauseMsMin, tookMs)));
    nowMs = performance.now();
    leftMs -= (nowMs - askedMs) / slowness();
  }
}

/** Returns the number of runnable processes, if the system reports it. */
function runningNow(): number | undefined {
  try {
    return Number(/ (\d+)\/\d+ /.exec(readFileSync("/proc/loadavg", "utf8"))?.[1]);
  } catch {
    return undefined;
  }
}

/** Resolves to true if the promise settles in time, and to false otherwise. Never rejects. */
export async function settlesWithin(promise: Promise<unknown>, ms: number): Promise<boolean> {
  const late = new AbortController();
  const done = promise.then(
    () => true,
    () => true,
  );
  const timer = sleep(ms, false, { signal: late.signal }).catch(() => false);
  const inTime = await Promise.race([done, timer]);
  late.abort();
  return inTime;
}
