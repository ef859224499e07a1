import { withoutConnection } from "./grpc/plain-words.ts";

/**
 * The message prefixes with which grpc-js, `inPlainWords` and the memory network report a call that
 * had no connection.
 */
const beginnings: readonly string[] = [
  withoutConnection,
  "No connection established",
  "Channel closed",
  "Name resolution failed",
  "Failed to parse DNS address",
  "no server at ",
  "no detour: ",
];

/**
 * Whether the message of a REGION_UNAVAILABLE error indicates that the request never left this
 * process.
 */
export function saysNeverSent(description: string): boolean {
  return beginnings.some((beginning) => description.startsWith(beginning));
}
