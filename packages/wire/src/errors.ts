import type { Encodable } from "./codec.ts";
import { ErrorCode, type IError } from "./generated/common.ts";

/** Stable names of the platform's errors: `ErrorCode` in protos/meridian/v1/common.proto. */
export type MeridianErrorCode = Exclude<keyof typeof ErrorCode, "UNSPECIFIED">;

/** Properties of an error code. */
interface Traits {
  /**
   * Whether the same call may be resent unchanged. A retry cannot take effect twice, and may
   * succeed.
   */
  readonly retryable: boolean;
  /** The gRPC status code in the responses of unary methods. */
  readonly grpcStatus: number;
}

const UNKNOWN = 2;
const INVALID_ARGUMENT = 3;
const DEADLINE_EXCEEDED = 4;
const NOT_FOUND = 5;
const ALREADY_EXISTS = 6;
const PERMISSION_DENIED = 7;
const RESOURCE_EXHAUSTED = 8;
const FAILED_PRECONDITION = 9;
const ABORTED = 10;
const OUT_OF_RANGE = 11;
const UNIMPLEMENTED = 12;
const UNAVAILABLE = 14;
const DATA_LOSS = 15;
const UNAUTHENTICATED = 16;

const final = (grpcStatus: number): Traits => ({ retryable: false, grpcStatus });
const retry = (grpcStatus: number): Traits => ({ retryable: true, grpcStatus });

// DEADLINE and UNKNOWN are not retryable. A write may have been applied, so only the caller can
// decide whether to retry it. Within a session, the client retries with the same sequence number.
const TRAITS: Readonly<Record<MeridianErrorCode, Traits>> = {
  NO_NODE: final(NOT_FOUND),
  NODE_EXISTS: final(ALREADY_EXISTS),
  BAD_VERSION: final(ABORTED),
  NOT_EMPTY: final(FAILED_PRECONDITION),
  NO_CHILDREN_FOR_EPHEMERALS: final(FAILED_PRECONDITION),
  BAD_PATH: final(INVALID_ARGUMENT),
  BAD_ARGUMENTS: final(INVALID_ARGUMENT),
  TOO_LARGE: final(RESOURCE_EXHAUSTED),
  QUOTA_EXCEEDED: final(RESOURCE_EXHAUSTED),
  SESSION_EXPIRED: final(FAILED_PRECONDITION),
  NOT_LEADER: retry(UNAVAILABLE),
  GLOBAL_UNAVAILABLE: retry(UNAVAILABLE),
  REGION_UNAVAILABLE: retry(UNAVAILABLE),
  STALE: retry(UNAVAILABLE),
  CAUSALITY_LOST: final(FAILED_PRECONDITION),
  FORKED: final(FAILED_PRECONDITION),
  COMPACTED: final(OUT_OF_RANGE),
  MOVED: retry(FAILED_PRECONDITION),
  RESIDENCY_DENIED: final(PERMISSION_DENIED),
  PERMISSION_DENIED: final(PERMISSION_DENIED),
  UNAUTHENTICATED: final(UNAUTHENTICATED),
  UNSUPPORTED: final(UNIMPLEMENTED),
  OVERLOADED: retry(RESOURCE_EXHAUSTED),
  DEADLINE: final(DEADLINE_EXCEEDED),
  UNKNOWN: final(UNKNOWN),
  CORRUPT: final(DATA_LOSS),
  CHANGE_REFUSED: final(FAILED_PRECONDITION),
  CHANGE_EARLY: retry(ABORTED),
  SESSION_MOVED: final(FAILED_PRECONDITION),
};

const NAMES = new Map<number, MeridianErrorCode>();
for (const [name, number] of Object.entries(ErrorCode)) {
  if (isErrorCode(name)) NAMES.set(number, name);
}

/** Whether a string is the name of a platform error. */
export function isErrorCode(name: string): name is MeridianErrorCode {
  return Object.hasOwn(TRAITS, name);
}

/** Name of an `ErrorCode`, or UNKNOWN for a number that this version does not know. */
export function errorCodeName(number: number): MeridianErrorCode {
  return NAMES.get(number) ?? "UNKNOWN";
}

/** The numeric value of an error code, as in `Error.code`. */
export function errorCodeNumber(code: MeridianErrorCode): ErrorCode {
  return ErrorCode[code];
}

/** Whether the same call may be sent again unchanged without taking effect twice. */
export function isRetryable(code: MeridianErrorCode): boolean {
  return TRAITS[code].retryable;
}

/** A handler for `catch` that turns NO_NODE into undefined, and throws any other error. */
export function unlessMissing(error: unknown): undefined {
  if (!hasCode(error, "NO_NODE")) throw error;
}

/** The same for NODE_EXISTS. */
export function unlessExists(error: unknown): undefined {
  if (!hasCode(error, "NODE_EXISTS")) throw error;
}

/** The codes of a cluster that has failed to answer. A write may have been applied all the same. */
export const unreachableCodes: readonly MeridianErrorCode[] = [
  "NOT_LEADER",
  "GLOBAL_UNAVAILABLE",
  "REGION_UNAVAILABLE",
  "OVERLOADED",
  "DEADLINE",
  "UNKNOWN",
];

/** Whether a cluster has failed to answer, and may do so later. */
export function isUnreachable(error: unknown): error is MeridianError {
  return hasCode(error, ...unreachableCodes);
}

/** Returns the gRPC status code for an error, for callers that understand only gRPC's codes. */
export function grpcStatusOf(code: MeridianErrorCode, hint: string = ""): number {
  if (code === "BAD_ARGUMENTS" && hint === missingHint) return NOT_FOUND;
  if (hint === blockedHint && blockedCodes.some((it) => it === code)) return FAILED_PRECONDITION;
  return TRAITS[code].grpcStatus;
}

const missingHint = "missing";
const blockedHint = "blocked";
const blockedCodes = ["BAD_ARGUMENTS", "NO_NODE", "UNSUPPORTED"] as const;

/**
 * Refuses an operator's request that names a thing that does not exist. Its gRPC status is
 * NOT_FOUND. Its code is BAD_ARGUMENTS, from which the command derives its exit code.
 */
export function missing(description: string): MeridianError {
  return new MeridianError("BAD_ARGUMENTS", description, { hint: missingHint });
}

/** Like `missing`, for a request that the platform's state blocks: FAILED_PRECONDITION. */
export function blocked(
  description: string,
  code: (typeof blockedCodes)[number] = "BAD_ARGUMENTS",
): MeridianError {
  return new MeridianError(code, description, { hint: blockedHint });
}

/** The hint of a STALE for a watch whose position is before the node's new copy of a zone. */
export const copiedHint = "just copied";

/** The hint of an UNSUPPORTED for a watch at a group that lacks the children in a template. */
export const templateHint = "template below";

/** The hint of an OVERLOADED for a write that only must not overtake a refused one. */
export const orderHint = "order";

/** Optional fields of a MeridianError. */
export interface MeridianErrorOptions extends ErrorOptions {
  /** Minimum delay before a retry. */
  readonly retryAfterMs?: number;
  /**
   * For MOVED: the owning cluster. For NOT_LEADER: the leader's node. For CHANGE_REFUSED and
   * CHANGE_EARLY: the reason.
   */
  readonly hint?: string;
  /** See `MeridianError.causalToken`. "" means none. */
  readonly causalToken?: string | undefined;
  /** See `MeridianError.isUnsent`. */
  readonly isUnsent?: boolean | undefined;
}

/** The platform's only error class. `code` is part of the API; messages are not. */
export class MeridianError extends Error {
  override readonly name = "MeridianError";
  readonly code: MeridianErrorCode;
  /** The message without the code. */
  readonly description: string;
  /** Whether the same call may be sent again unchanged. */
  readonly retryable: boolean;
  /** Minimum delay before a retry, or 0 if the server specified none. */
  readonly retryAfterMs: number;
  /** The hint described in `MeridianErrorOptions`, or "" if there is none. */
  readonly hint: string;
  /**
   * For a plain gRPC call, the causal token of the state that the refusal has shown. An SDK client
   * adds that state to its own `token` instead.
   */
  declare readonly causalToken?: string;
  /**
   * Set if the request is known never to have reached a handler, as when there was no connection.
   * It describes the one attempt that failed, and says nothing about earlier attempts or steps.
   */
  declare readonly isUnsent?: true;

  constructor(code: MeridianErrorCode, description: string, options: MeridianErrorOptions = {}) {
    super(`[${code}] ${description}`, options);
    this.code = code;
    this.description = description;
    this.retryable = isRetryable(code);
    this.retryAfterMs = options.retryAfterMs ?? 0;
    this.hint = options.hint ?? "";
    if (options.causalToken) this.causalToken = options.causalToken;
    if (options.isUnsent) this.isUnsent = true;
  }

  /** Creates an error from its wire form. */
  static fromWire(error: Encodable<IError>, causalToken?: string): MeridianError {
    return new MeridianError(errorCodeName(error.code ?? 0), error.message ?? "", {
      retryAfterMs: error.retryAfterMs ?? 0,
      hint: error.hint ?? "",
      causalToken,
    });
  }

  /**
   * Converts the error to its wire form. That omits `isUnsent`, which describes a call of this
   * process, and not the receiver's.
   */
  toWire(): IError {
    const { description: message, retryAfterMs, hint } = this;
    return {
      code: errorCodeNumber(this.code),
      message,
      retryAfterMs: Math.ceil(retryAfterMs),
      hint,
    };
  }
}

/** Whether an error has one of these codes. */
export function hasCode<Code extends MeridianErrorCode>(
  error: unknown,
  ...codes: readonly Code[]
): error is MeridianError & { readonly code: Code } {
  return error instanceof MeridianError && codes.includes(error.code as Code);
}

/** Whether every node would repeat a refusal. Another node may accept what was UNAUTHENTICATED. */
export function isBarring(code: MeridianErrorCode): boolean {
  return ["PERMISSION_DENIED", "UNSUPPORTED", "BAD_ARGUMENTS", "BAD_PATH"].includes(code);
}
