import { MeridianError } from "@meridian/wire";

/**
 * The one adapter between `MeridianError.isUnsent` and the texts that stand for it. grpc-js has
 * only texts for a call without a connection. Detours pass the fact on as a text too.
 *
 * Only a node that merely passes bytes on may say "not sent" to its caller. Suppose a calls b, and
 * b's handler applies a write, calls c, and fails for want of a connection. That call was not sent,
 * but a's was. So b rewords the error, and a believes such a text only from a detour.
 */

/** How this package begins the description of a call that never had a connection. */
export const withoutConnection = "no connection";

/** How a node begins the description of a call that it has not passed on. */
const withoutDetour = "no detour: ";

/** How grpc-js begins the details of a call that it has not sent. */
const ofLibrary: readonly string[] = [
  "No connection established",
  "Channel closed",
  "Name resolution failed",
  "Failed to parse DNS address",
];

/** The beginnings that a detour's caller takes as "not sent", whatever their source. */
const onWire: readonly string[] = [...ofLibrary, withoutConnection, withoutDetour, "no server at "];

/** Whether the details of an UNAVAILABLE from grpc-js say that it has not sent the request. */
export function librarySaysUnsent(details: string): boolean {
  return ofLibrary.some((beginning) => details.startsWith(beginning));
}

/** Whether a REGION_UNAVAILABLE with this description reads as "not sent". */
export function saysNeverSent(description: string): boolean {
  return onWire.some((beginning) => description.startsWith(beginning));
}

/** The error for a call that a detour has not delivered. */
export function noDetour(why: string): MeridianError {
  return new MeridianError("REGION_UNAVAILABLE", withoutDetour + why, { isUnsent: true });
}

/**
 * Completes the error of a call over a detour. `isLastHop` says that the node which was called
 * serves the call itself. It then needs no connection, and a text about one is its handler's.
 */
export function fromDetour(error: MeridianError, isLastHop: boolean): MeridianError {
  if (error.isUnsent || !readsAsUnsent(error)) return error;
  const { code, description, hint, retryAfterMs } = error;
  if (isLastHop && !description.startsWith(withoutDetour)) return fromHandler(error);
  return new MeridianError(code, description, { hint, retryAfterMs, isUnsent: true });
}

/**
 * The error of a handler as its caller may see it. The caller's request has arrived, so neither the
 * fields nor the text may describe it by the fate of a call that the handler has made.
 */
export function fromHandler(error: MeridianError): MeridianError {
  const isMisleading = readsAsUnsent(error);
  if (!isMisleading && !error.isUnsent) return error;
  const { code, hint, retryAfterMs, causalToken } = error;
  const description = (isMisleading ? "the node's own call failed: " : "") + error.description;
  return new MeridianError(code, description, { hint, retryAfterMs, causalToken });
}

/**
 * The error of a call that must run at most once. REGION_UNAVAILABLE invites a retry, so it becomes
 * UNKNOWN unless the request was not sent.
 */
export function inDoubtIfSent(error: MeridianError): MeridianError {
  if (error.code !== "REGION_UNAVAILABLE" || error.isUnsent) return error;
  const description = `the request may have been applied: ${error.description}`;
  return new MeridianError("UNKNOWN", description, { cause: error });
}

function readsAsUnsent({ code, description }: MeridianError): boolean {
  return code === "REGION_UNAVAILABLE" && saysNeverSent(description);
}
