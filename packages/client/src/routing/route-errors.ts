import { type Directory, ownerOf, type Step } from "@meridian/routing";
import { MeridianError, type MeridianErrorCode, unreachableCodes } from "@meridian/wire";
import { zonesPath } from "@meridian/zones";

/** Errors after which the next routing step may succeed. */
export const passedOn: ReadonlySet<MeridianErrorCode> = new Set<MeridianErrorCode>([
  ...unreachableCodes,
  "STALE",
  "MOVED",
  "RESIDENCY_DENIED",
  "UNSUPPORTED",
  "SESSION_EXPIRED",
]);

/**
 * Turns the refusal of the client's credentials by edges into their outage. A region may have only
 * one edge, so the next step decides whether the client or the edge is at fault.
 */
export function errorAt(step: Step | undefined, error: MeridianError): MeridianError {
  if (error.code !== "UNAUTHENTICATED" || step?.destination.kind !== "edges") return error;
  const message = `the edges refuse this client: ${error.description}`;
  return new MeridianError("REGION_UNAVAILABLE", message, { cause: error });
}

/** Whether a write failed because no node that could apply it was reachable. */
export function isUnavailable(error: unknown): boolean {
  if (!(error instanceof MeridianError)) return false;
  const { code } = error;
  return code === "GLOBAL_UNAVAILABLE" || code === "REGION_UNAVAILABLE" || code === "DEADLINE";
}

/** Replaces the error with the signal's abort reason, unless a write may have been applied. */
export function reasonOf(error: MeridianError, signal: AbortSignal | undefined): Error {
  if (signal?.aborted !== true || error.code === "UNKNOWN") return error;
  return signal.reason as Error;
}

/** Picks the more informative of two failures: "too old" is preferred to "unreachable". */
export function worse(known: MeridianError | undefined, error: MeridianError): MeridianError {
  return known?.code === "STALE" && passedOn.has(error.code) ? known : error;
}

/** The error for a response without a result. */
export function unanswered(): MeridianError {
  return new MeridianError("CORRUPT", "the response contains no result");
}

/** The error for a read that has no destination. */
export function unheld(path: string): MeridianError {
  return new MeridianError("REGION_UNAVAILABLE", `no known region holds ${path}`);
}

/** The error that the caller receives instead of MOVED. */
export function unowned(directory: Directory, path: string, cause: MeridianError): MeridianError {
  const code = directory.outageOf(ownerOf(directory.zones.policyOf(path), directory));
  const paused = whyPaused(directory, path);
  const move = paused === undefined ? "" : `: ${paused}`;
  const isMoving = cause.retryAfterMs > 0;
  const disagreed = `timed out waiting for the clusters to agree on the owner of ${path}${move}`;
  const message = isMoving
    ? `${cause.description}; the write timed out waiting for the move to finish`
    : disagreed;
  return new MeridianError(code, message, { cause });
}

/** Describes the move for which a path's writes and strict reads wait, if there is one. */
export function whyPaused(directory: Directory, path: string): string | undefined {
  const { prefix, movingTo } = directory.zones.policyOf(path);
  if (movingTo === undefined) return undefined;
  const keeper = ownerOf(directory.zones.policyOf(zonesPath), directory);
  const needs = `both homes and the zone table in ${keeper}`;
  return `${prefix} is moving to ${movingTo || "a home"}, which needs ${needs}`;
}
