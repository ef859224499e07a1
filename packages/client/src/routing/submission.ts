import { MeridianError } from "@meridian/wire";
import type { Settle, Submission } from "../connection/pending-request.ts";
import type { ClientPipeline } from "../connection/pipeline.ts";

/**
 * An abort reason that takes a write back only if it cannot have been applied. Otherwise the write
 * keeps waiting for its answer.
 */
export class Withdrawal extends Error {
  override readonly name = "Withdrawal";
  /** Set during the abort if the write may have been applied. */
  isTooLate = false;
}

/** Submits a request, and abandons it when the signal is aborted. */
export function submitUntil(
  signal: AbortSignal | undefined,
  pipeline: ClientPipeline,
  submission: Submission,
): void {
  if (signal === undefined) {
    pipeline.submit(submission);
    return;
  }
  const onAbort = (): void => {
    if (signal.reason instanceof Withdrawal && pending.maybeApplied) {
      signal.reason.isTooLate = true;
      return;
    }
    const options = { cause: signal.reason };
    pipeline.cancel(
      pending,
      new MeridianError("DEADLINE", "the caller canceled the request", options),
    );
  };
  const settle: Settle = (error, response, stream) => {
    signal.removeEventListener("abort", onAbort);
    submission.settle(error, response, stream);
  };
  const pending = pipeline.submit({ ...submission, settle });
  if (!pending.isSettled) signal.addEventListener("abort", onAbort, { once: true });
}
