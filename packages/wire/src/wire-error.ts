/** Why a message could not be encoded or decoded. The codes are stable; messages are not. */
export type WireErrorCode =
  /**
   * The bytes are not a message of this type: truncated, with wrong lengths, or with invalid UTF-8.
   */
  | "MALFORMED"
  /** A number that a field cannot hold: not an integer, negative, or above 2^53 - 1. */
  | "BAD_INTEGER"
  /** The message has more nested messages than its reader allows. */
  | "TOO_MANY_PARTS";

/**
 * Thrown if encoding or decoding fails: the caller's fault in `encode`, the sender's in `decode`.
 */
export class WireError extends Error {
  override readonly name = "WireError";
  readonly code: WireErrorCode;
  constructor(code: WireErrorCode, message: string, options?: ErrorOptions) {
    super(`[${code}] ${message}`, options);
    this.code = code;
  }
}
