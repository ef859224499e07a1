import type { Holding } from "@meridian/transport";
import {
  type Encodable,
  errorCodeNumber,
  type IResponse,
  type MeridianErrorCode,
} from "@meridian/wire";

/** The reason why an operation was not executed. */
export interface Refusal {
  readonly code: MeridianErrorCode;
  /** A message that states what was expected, what was found and what to do. */
  readonly message: string;
  /**
   * Details that depend on the code. For MOVED, the cluster that owns the path. For NOT_LEADER, the
   * leader. For OVERLOADED, "watchesMax" if the caller must cancel other watches first. For
   * QUOTA_EXCEEDED, "full" if disk or memory is exhausted, and "quota:PATH" for a quota. For
   * GLOBAL_UNAVAILABLE and REGION_UNAVAILABLE, "silent" if the cluster has been away for too long
   * to wait for it.
   */
  readonly hint?: string;
  readonly retryAfterMs?: number;
}

/** The refusal of a client whose holding in the ledger cannot grow, or has been revoked. */
export function overloaded(holding: Pick<Holding, "refusal">, retryAfterMs = 1_000): Refusal {
  return { code: "OVERLOADED", message: holding.refusal(), retryAfterMs };
}

/** Encodes a refusal as the error of a response or a farewell. */
export function encodeRefusal(refusal: Refusal): NonNullable<Encodable<IResponse>["error"]> {
  const { code, message, hint = "", retryAfterMs = 0 } = refusal;
  return { code: errorCodeNumber(code), message, hint, retryAfterMs };
}
