import type { Buffer } from "node:buffer";
import protobuf from "protobufjs/minimal.js";

/** Maximum number of requests decoded per step. */
const portionRequests = 256;
/** A portion with more bytes has one request, so that no other shares its bound on parts. */
const portionBytes = 64 * 1024;
/** Frames up to this size are not worth scanning. Most frames are this small. */
const smallBytesMax = 8 * 1024;
/**
 * The field number of `requests` in ClientFrame. The hello precedes it, and the goodbye follows it.
 */
export const requestsField = 2;

/**
 * Splits an encoded ClientFrame with very many or large requests into smaller frames. Four
 * megabytes hold a million requests, which take a second and 300 MB to decode.
 *
 * Returns undefined if the frame should be decoded as is: it has few requests, its fields are out
 * of order, or it is malformed.
 */
export function clientFramePortions(bytes: Buffer): Buffer[] | undefined {
  if (bytes.byteLength <= smallBytesMax) return undefined;
  const reader = protobuf.Reader.create(bytes);
  const portions: Buffer[] = [];
  let from = 0;
  let requests = 0;
  let lastField = 0;
  try {
    while (reader.pos < reader.len) {
      const at = reader.pos;
      const tag = reader.tag();
      const field = tag >>> 3;
      if (field < lastField) return undefined;
      lastField = field;
      reader.skipType(tag & 7, 0, field);
      if (field !== requestsField) continue;
      if (requests === portionRequests || (requests > 0 && reader.pos - from > portionBytes)) {
        portions.push(bytes.subarray(from, at));
        from = at;
        requests = 0;
      }
      requests += 1;
    }
  } catch {
    return undefined;
  }
  return from === 0 ? undefined : [...portions, bytes.subarray(from)];
}
