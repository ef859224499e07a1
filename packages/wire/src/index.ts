export { clientFramePortions } from "./client-frame-portions.ts";
export { clientFrameOutline, isOutline } from "./request-outline.ts";
export type { Codec, Encodable, Method } from "./codec.ts";
export { detourAddress, parseDetour } from "./detour-address.ts";
export { refuseEmptyNames } from "./empty-names.ts";
export { eraOf, termOfNewEra } from "./era.ts";
export {
  blocked,
  copiedHint,
  errorCodeName,
  errorCodeNumber,
  grpcStatusOf,
  hasCode,
  isBarring,
  isErrorCode,
  isRetryable,
  isUnreachable,
  MeridianError,
  type MeridianErrorCode,
  type MeridianErrorOptions,
  missing,
  orderHint,
  templateHint,
  unlessExists,
  unlessMissing,
  unreachableCodes,
} from "./errors.ts";
export {
  fillClientFrame,
  fillResponse,
  fillRelayFrame,
  fillServerFrame,
} from "./generated/fill.ts";
export * from "./generated/index.ts";
export { invalidArgument } from "./invalid-argument.ts";
export { isKnownAge } from "./known-age.ts";
export { PlainNodeReader } from "./plain-node.ts";
export { type Allocator, BytePool } from "./byte-pool.ts";
export { plainNodeBytesMax, PlainNodeWriter } from "./plain-node-writer.ts";
export { decodeValue } from "./replicated-value.ts";
export { STATUS_DETAILS_KEY, decodeStatusDetails, encodeStatusDetails } from "./status-details.ts";
export { WireError } from "./wire-error.ts";
export { fencingToken, tokenOf } from "./fencing-token.ts";
export type { OperationOptions } from "./operation-options.ts";
