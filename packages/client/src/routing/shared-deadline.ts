import { MeridianError } from "@meridian/wire";
import type { Runtime } from "../runtime.ts";
import type { OperationOptions } from "./router.ts";

/**
 * Shares the deadline of one operation among its requests. Each call returns the options of the
 * next request, with the remaining time. Without `deadlineMs`, each request has the default
 * deadline.
 * @throws {MeridianError} DEADLINE from the returned function when no time is left.
 */
export function sharedDeadline<Options extends OperationOptions>(
  runtime: Pick<Runtime, "nowMs">,
  options: Options,
): () => Options {
  const { deadlineMs } = options;
  // An invalid deadline is passed through, so that the first request rejects it.
  if (deadlineMs === undefined || !(deadlineMs > 0)) return () => options;
  const untilMs = runtime.nowMs() + deadlineMs;
  return () => {
    const leftMs = untilMs - runtime.nowMs();
    if (leftMs > 0) return { ...options, deadlineMs: leftMs };
    throw new MeridianError("DEADLINE", `timed out after ${deadlineMs} ms`);
  };
}
