/**
 * Lets a process stop its own time, so that no heartbeat, election or deadline falls into a count,
 * however slow the machine is. Node's clocks and timers are still called, and so counted.
 *
 * Until then, the clocks move only when a timer fires. No step of the program therefore seems slow,
 * which would make it change its ways.
 */
const real = {
  setTimeout,
  setInterval,
  nowMs: performance.now.bind(performance),
  wallMs: Date.now,
};
/** The longest delay of a timer. */
const neverMs = 2 ** 31 - 1;
/** The wall clock stops this far ahead, so that no file seems to have been changed just now. */
const aheadMs = 500;

const timers = new Set<NodeJS.Timeout>();
let [nowMs, wallMs] = [real.nowMs(), real.wallMs()];
let isStill = false;

/** Stops the clocks and all timers for good. */
export function stopTime(): void {
  isStill = true;
  [nowMs, wallMs] = [real.nowMs(), real.wallMs() + aheadMs];
  for (const timer of timers) clearTimeout(timer);
}

type Arm = (
  callback: (...args: unknown[]) => void,
  delayMs?: number,
  ...args: unknown[]
) => unknown;

function stoppable(arm: Arm): Arm {
  return (callback, delayMs, ...args) => {
    if (isStill) return arm(callback, neverMs);
    const fire = (): void => {
      [nowMs, wallMs] = [real.nowMs(), real.wallMs()];
      callback(...args);
    };
    const timer = arm(fire, delayMs) as NodeJS.Timeout;
    timers.add(timer);
    return timer;
  };
}

Object.assign(globalThis, {
  setTimeout: stoppable(real.setTimeout),
  setInterval: stoppable(real.setInterval),
});
performance.now = () => {
  real.nowMs();
  return nowMs;
};
Date.now = () => wallMs;
// grpc-js compares deadlines with `new Date()`, and would find that they have passed.
globalThis.Date = new Proxy(Date, {
  construct: (target, args, kind) =>
    Reflect.construct(target, args.length > 0 ? args : [wallMs], kind) as Date,
});
