import { MeridianError } from "@meridian/wire";
import type { Settle, Submission } from "../connection/pending-request.ts";
import type { Pipeline } from "../connection/pipeline.ts";

/** Submits a request, and abandons it when the signal is aborted. */
export function submitUntil(
  signal: AbortSignal | undefined,
  pipeline: Pipeline,
  submission: Submission,
): void {
  if (signal === undefined) {
    pipeline.submit(submission);
    return;
  }
  const onAbort = (): void => {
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
