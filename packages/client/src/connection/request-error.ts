import { MeridianError, type MeridianErrorCode } from "@meridian/wire";
import type { PendingRequest } from "./pending-request.ts";

/** Error codes for temporary refusals: the request had no effect, and a retry may succeed. */
const passing = new Set<MeridianErrorCode>([
  "NOT_LEADER",
  "OVERLOADED",
  "GLOBAL_UNAVAILABLE",
  "REGION_UNAVAILABLE",
]);

/** Whether the request had no effect and a retry may succeed. */
export function isPassing(code: MeridianErrorCode): boolean {
  return passing.has(code);
}

/**
 * Whether an error leaves the outcome of a write unknown. The write's sequence number makes a retry
 * safe.
 */
export function isUncertain(code: MeridianErrorCode): boolean {
  return code === "UNKNOWN" || code === "DEADLINE";
}

/**
 * Converts an error that ends the session to SESSION_EXPIRED; returns undefined for other errors. A
 * session that another client has taken over counts as ended, because its nodes may disappear at
 * any moment.
 */
export function endOfSession(error: MeridianError): MeridianError | undefined {
  if (error.code === "SESSION_EXPIRED") return error;
  if (error.code !== "SESSION_MOVED") return undefined;
  return new MeridianError("SESSION_EXPIRED", error.description, { cause: error });
}

/** Whether an error shows that a stream that ended before its welcome never reached a handler. */
export function isWithoutEffect(error: MeridianError): boolean {
  return error.code === "UNAUTHENTICATED" || error.isUnsent === true;
}

/**
 * Returns the error to report for an abandoned request: UNKNOWN if it is a write that may have been
 * applied.
 */
export function lostError(pending: PendingRequest, error: MeridianError): MeridianError {
  if (!pending.isWrite || !pending.maybeApplied) return error;
  return new MeridianError(
    "UNKNOWN",
    `the write was sent, but its outcome is unknown: ${error.description}`,
    { cause: error },
  );
}

/**
 * Rethrows the error of a write that only prepares the caller's own. That one was never sent, so an
 * UNKNOWN gives way to its cause.
 */
export function failUnsent(error: unknown): never {
  if (!(error instanceof MeridianError) || error.code !== "UNKNOWN") throw error;
  const { cause } = error;
  const isKnown = cause instanceof MeridianError && !["UNKNOWN", "MOVED"].includes(cause.code);
  throw isKnown
    ? cause
    : new MeridianError("DEADLINE", "a preparing write was not answered", { cause: error });
}

/** The error for all requests after the client is closed. */
export function closed(): MeridianError {
  return new MeridianError("SESSION_EXPIRED", "the client has been closed");
}

/** The error for requests to an overloaded cluster. */
export function overloaded(who: string, retryAfterMs: number): MeridianError {
  return new MeridianError("OVERLOADED", `${who} is overloaded`, { retryAfterMs });
}
