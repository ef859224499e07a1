import { hostname } from "node:os";

import type { PlatformChoice } from "../connection/whereabouts.ts";
import { usageError } from "../failure/command-error.ts";

/** Options for the commands that run a program under a lock or leadership. */
export interface GuardOptions extends PlatformChoice {
  /**
   * Timeout for acquiring the lock or leadership, in milliseconds. By default, there is no timeout.
   */
  readonly wait?: number | undefined;
  /** Alias for `wait`, matching the option name in other tools. */
  readonly timeout?: number | undefined;
  /** The holder's name, as shown to other clients. */
  readonly name?: string | undefined;
  /**
   * Session timeout in milliseconds, after which the next waiter replaces an unresponsive holder.
   */
  readonly sessionTimeout?: number | undefined;
  /** Keeps running after this process's parent exits. */
  readonly outliveParent?: true;
}

/** Options for `lock`. */
export interface LockOptions extends GuardOptions {
  readonly shared?: true;
}

/**
 * Default session timeout for a lock or leadership: long enough to survive a global leader change
 * before the command gets SIGTERM, and short enough for a quick takeover.
 */
const sessionTimeoutMs = 12_000;

/** Returns the connection options for the session that holds the lock or leadership. */
export function sessionOf(options: GuardOptions): GuardOptions & {
  readonly output: "text";
  readonly sessionTimeoutMs: number;
  readonly waitMs: number | undefined;
} {
  if (process.platform === "win32") {
    throw usageError("on Windows, a command cannot be ended with its lock: run meridian in WSL");
  }
  const { sessionTimeout = sessionTimeoutMs } = options;
  // `timeout` limits the whole wait, and must not become the deadline of each request.
  const limits = { timeout: undefined, waitMs: waitMsOf(options) };
  return { ...options, ...limits, output: "text", sessionTimeoutMs: sessionTimeout };
}

/** Returns the acquisition timeout, or undefined to wait forever. */
export function waitMsOf({ wait, timeout }: GuardOptions): number | undefined {
  if (wait === undefined || timeout === undefined) return wait ?? timeout;
  throw usageError("--wait and --timeout are synonyms; specify only one");
}

/** Returns the holder's name as shown to other clients, by default `HOST:PID`. */
export function nameOf({ name }: GuardOptions): string {
  return name ?? `${hostname()}:${process.pid}`;
}
