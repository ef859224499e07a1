import { hasCode, MeridianError, type MeridianErrorCode } from "@meridian/wire";
import type { Runtime } from "../../runtime.ts";
import type { RecipeContext } from "../recipe-context.ts";
import { Backoff } from "./backoff.ts";

/** Errors that a recipe retries, in addition to those marked as retryable. */
const passing = new Set<MeridianErrorCode>(["DEADLINE", "UNKNOWN", "COMPACTED", "FORKED"]);

/** Whether a retry of the step may succeed. */
export function mayPass(error: unknown): boolean {
  return error instanceof MeridianError && (error.retryable || passing.has(error.code));
}

/**
 * Retries a step until it succeeds. The step must be idempotent.
 * @throws the step's error if a retry cannot help; the signal's abort reason.
 */
export async function untilDone<T>(
  { runtime }: { readonly runtime: Runtime },
  signal: AbortSignal | undefined,
  step: () => Promise<T>,
  isPassing: (error: unknown) => boolean = mayPass,
): Promise<T> {
  const backoff = new Backoff(runtime);
  for (;;) {
    try {
      signal?.throwIfAborted();
      return await step();
    } catch (error) {
      signal?.throwIfAborted();
      if (!isPassing(error)) throw error;
      await backoff.wait(error, signal);
    }
  }
}

/**
 * Repeats a wait whose place in a queue was lost with its session. From then on, it also waits
 * through an outage, which would have failed its first attempt.
 */
export function throughLosses<T>(
  context: Pick<RecipeContext, "runtime" | "scope">,
  signal: AbortSignal,
  wait: () => Promise<T>,
): Promise<T> {
  let hasLost = false;
  return untilDone(context, signal, wait, (error) => {
    const isLoss = hasCode(error, "SESSION_EXPIRED") && !context.scope.isClosed;
    hasLost ||= isLoss;
    return isLoss || (hasLost && mayPass(error));
  });
}

/**
 * Like `untilDone`, for a step whose write is the result of the call. A write that may have been
 * applied is not repeated, since it could undo another client's later write. Then `isStored`
 * decides.
 * @throws {MeridianError} UNKNOWN if the write may have been applied, but its result is not stored.
 */
export async function untilWritten(
  context: { readonly runtime: Runtime },
  signal: AbortSignal,
  write: () => Promise<unknown>,
  isStored: () => Promise<boolean>,
): Promise<void> {
  let doubt: MeridianError | undefined;
  const attempt = async (): Promise<boolean> => {
    if (doubt !== undefined) return await isStored();
    await write().catch((error: unknown) => {
      if (hasCode(error, "UNKNOWN")) doubt = error as MeridianError;
      throw error;
    });
    return true;
  };
  const isDone = await untilDone(context, signal, attempt).catch((error: unknown) => {
    throw doubt ?? error;
  });
  if (doubt !== undefined && !isDone) throw doubt;
}
