import { hasCode, MeridianError, type MeridianErrorCode } from "@meridian/wire";
import type { Runtime } from "../../runtime.ts";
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
 * Like `untilDone`, for a step whose write is the result of the call.
 * @throws {MeridianError} UNKNOWN if an attempt may have been applied, however the later ones end.
 */
export async function untilWritten(
  context: { readonly runtime: Runtime },
  signal: AbortSignal,
  write: () => Promise<unknown>,
): Promise<void> {
  let doubt: unknown;
  const attempt = (): Promise<unknown> => {
    return write().catch((error: unknown) => {
      if (hasCode(error, "UNKNOWN")) doubt = error;
      throw error;
    });
  };
  await untilDone(context, signal, attempt).catch((error: unknown) => {
    throw doubt ?? error;
  });
}
