import { type Encodable, ErrorCode, type IPosition, type IResponse } from "@meridian/wire";
import { encodeRefusal } from "../refusal.ts";

/** Refusals that describe the data, and are therefore reads. */
const denials: ReadonlySet<unknown> = new Set([
  ErrorCode.NO_NODE,
  ErrorCode.NODE_EXISTS,
  ErrorCode.NOT_EMPTY,
  ErrorCode.BAD_VERSION,
]);

/**
 * The response to a provisional write whose region lacked a position that the caller has seen.
 *
 * Suppose a caller creates a znode at its home, and its region is cut off before the mirror has
 * that. The region takes the caller's writes if it can, but must not answer NO_NODE.
 */
export function withoutDenial(
  response: Encodable<IResponse>,
  { cluster }: IPosition,
): Encodable<IResponse> {
  if (!denials.has(response.error?.code)) return response;
  const message =
    `the znode was not written: this region is cut off from ${cluster}, and has not received all ` +
    "that the causal token covers; try again after the partition";
  return { error: encodeRefusal({ code: "STALE", message, hint: cluster }) };
}
