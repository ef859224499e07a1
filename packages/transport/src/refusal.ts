import { MeridianError, WireError } from "@meridian/wire";

/**
 * The error that a caller receives when the handler fails. Undefined for a server bug, whose
 * details the caller must not see.
 */
export function refusalOf(error: unknown): MeridianError | undefined {
  if (error instanceof MeridianError) return error;
  if (error instanceof WireError) {
    const code = error.code === "TOO_MANY_PARTS" ? "TOO_LARGE" : "BAD_ARGUMENTS";
    return new MeridianError(code, error.message, { cause: error });
  }
  return undefined;
}

/** The error that callers receive for a server bug. */
export function internalError(): MeridianError {
  return new MeridianError("UNKNOWN", "internal server error; see the server's log");
}
