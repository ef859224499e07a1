import { createInterface } from "node:readline";

import { graceMsMax, machineMs, ProcessTree } from "./process-tree.ts";

/** A line of JSON from `meridian` to its watchdog. Each replaces the one before. */
export interface Orders {
  /** The command's process id, once it is known. */
  readonly pid: number | undefined;
  /** The text in the environment of the command and of its children. */
  readonly mark: string;
  /** The time of `machineMs` until which the lock is certain to be held. */
  readonly heldUntilMs: number;
  /** How long before `heldUntilMs` the command gets SIGTERM. */
  readonly warningMs: number;
  /** Whether the command itself has exited. */
  readonly hasExited: boolean;
}

/** The watchdog's exit codes. They differ from those of a failure of Node or of `meridian`. */
export const verdicts = { ended: 20, lapsed: 21, leftBehind: 22, survived: 23 } as const;

/** The time that children get to finish after the command, as a `tee` of its output needs. */
const lingerMs = 1_000;

/**
 * The watchdog's process: terminates a command and its children when its input ends, or when its
 * orders run out. The input ends when `meridian` closes it or is killed. The orders run out when
 * `meridian` is stopped or cut off. Resolves with one of `verdicts`.
 */
export async function watch(): Promise<number> {
  // `pkill meridian` and `killall node` must spare the watchdog. So must a service manager, which
  // sends SIGTERM to all processes of a unit and lets them finish.
  process.title = "lock-watchdog";
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => {});
  const { orders, isLapsed } = await lastOrders();
  if (orders === undefined) return verdicts.ended;
  const { pid, mark, heldUntilMs, warningMs, hasExited } = orders;
  const tree = new ProcessTree(pid, mark);
  if (hasExited) {
    const untilMs = Math.min(machineMs() + lingerMs, heldUntilMs - warningMs);
    if (await tree.isGoneBy(untilMs)) return verdicts.ended;
  }
  const isGone = await tree.terminate(Math.min(machineMs() + graceMsMax, heldUntilMs));
  if (!isGone) return verdicts.survived;
  if (hasExited) return verdicts.leftBehind;
  return isLapsed ? verdicts.lapsed : verdicts.ended;
}

/** Reads orders until the input ends or they run out. */
function lastOrders(): Promise<{ orders: Orders | undefined; isLapsed: boolean }> {
  return new Promise((resolve) => {
    let orders: Orders | undefined;
    let timer: NodeJS.Timeout | undefined;
    const finish = (isLapsed: boolean): void => {
      clearTimeout(timer);
      resolve({ orders, isLapsed });
      process.stdin.destroy();
    };
    const lines = createInterface({ input: process.stdin });
    lines.on("close", () => finish(false));
    lines.on("line", (line) => {
      const own = JSON.parse(line) as Orders;
      orders = own;
      clearTimeout(timer);
      // After a pause of this process, later orders may still be unread.
      const lapse = (): void => void setImmediate(() => orders === own && finish(true));
      timer = setTimeout(lapse, Math.max(0, own.heldUntilMs - own.warningMs - machineMs()));
    });
  });
}
