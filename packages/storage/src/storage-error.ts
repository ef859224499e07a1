/** Storage error codes. They are part of the API; messages are not. */
export type StorageErrorCode =
  | "IO"
  | "FULL"
  | "CORRUPT"
  | "IN_USE"
  | "NO_SNAPSHOT"
  | "WRONG_IDENTITY"
  | "MISSING"
  /** The data was written by a later release. It is intact and must not be modified. */
  | "LATER_FORMAT"
  /** The data is encrypted with a key that is not configured. */
  | "SEALED";

/** An error from a storage operation. */
export class StorageError extends Error {
  override readonly name = "StorageError";
  readonly code: StorageErrorCode;
  /**
   * Whether the member can be rebuilt with an empty log and its existing term and vote. This is the
   * case if something other than the member file is CORRUPT or MISSING. True exactly when
   * `rebuild…Storage` would succeed.
   */
  readonly repairable: boolean;
  /**
   * Whether the caller may retry on the same storage: a write found the disk FULL before it
   * started, or a `rewrite` was given up. After any other failed write the storage must be closed,
   * since the content of the disk is unknown.
   */
  readonly retryable: boolean;

  constructor(code: StorageErrorCode, message: string, options: StorageErrorOptions = {}) {
    const { repairable, retryable, ...rest } = options;
    super(`[${code}] ${message}`, rest);
    this.code = code;
    this.repairable = repairable ?? (code === "CORRUPT" || code === "MISSING");
    this.retryable = retryable ?? false;
  }
}

/** Details of a failure in addition to its code. */
export interface StorageErrorOptions extends ErrorOptions {
  /** Whether the member can be rebuilt. Defaults to true for CORRUPT and MISSING. */
  readonly repairable?: boolean;
  /** Whether the caller may retry on the same storage. Defaults to false. */
  readonly retryable?: boolean;
}

/** Returns the error for data that has a valid checksum but an unknown format. */
export function laterFormat(what: string, format: unknown): StorageError {
  return new StorageError("LATER_FORMAT", `${what} has format version ${String(format)}`);
}

/** Returns the same error, marked as not repairable. */
export function asUnrepairable(error: StorageError): StorageError {
  return new StorageError(error.code, reasonOf(error), { cause: error, repairable: false });
}

/** Whether an error means that stored data is not what was written. */
export function isDamage(
  error: unknown,
): error is StorageError & { readonly code: "CORRUPT" | "MISSING" } {
  return error instanceof StorageError && (error.code === "CORRUPT" || error.code === "MISSING");
}

/** Returns an error's message without its code. */
export function reasonOf({ code, message }: StorageError): string {
  return message.slice(`[${code}] `.length);
}
