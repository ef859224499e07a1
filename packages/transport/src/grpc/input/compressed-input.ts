import { gunzipSync, inflateSync } from "node:zlib";
import { MeridianError } from "@meridian/wire";
import { requestCost } from "../../flow.ts";
import type { CallCharge } from "../charges/call-charge.ts";
import type { ServerCallInternals } from "../internals.ts";
import { prefixBytes } from "../message-stream.ts";
import { statusOf } from "../status.ts";

/**
 * Decompresses a message on this thread. grpc-js would queue it among the log's writes.
 * @throws {MeridianError} if the message is malformed, or exceeds `bytesMax`.
 */
export function decompress(bytes: Buffer, encoding: string, bytesMax: number): Buffer {
  if (encoding !== "gzip" && encoding !== "deflate") {
    throw new MeridianError("UNSUPPORTED", `expected gzip or deflate, found "${encoding}"`);
  }
  try {
    return (encoding === "gzip" ? gunzipSync : inflateSync)(bytes, { maxOutputLength: bytesMax });
  } catch (error) {
    if (!(error instanceof RangeError))
      throw new MeridianError("BAD_ARGUMENTS", `the message is not valid ${encoding}`);
    throw new MeridianError("TOO_LARGE", `the message decompresses to over ${bytesMax} bytes`);
  }
}

/** Has a call's single request decompressed in its caller's turn, and charged. */
export function decompressInTurn(
  call: ServerCallInternals,
  charge: CallCharge,
  bytesMax: number,
): void {
  let isFirst = true;
  call.decompressMessage = (framed, encoding) => {
    const bytes = framed.subarray(prefixBytes);
    if (encoding === "identity") return bytes;
    return new Promise<Buffer>((resolve, reject) => {
      if (!isFirst) throw new MeridianError("BAD_ARGUMENTS", "the method takes one request");
      isFirst = false;
      charge.receive(bytes.byteLength);
      charge.enter(requestCost + bytes.byteLength, () => {
        try {
          if (charge.isOver) throw new MeridianError("DEADLINE", "the caller has left");
          const message = decompress(bytes, encoding, bytesMax);
          charge.receive(message.byteLength);
          resolve(message);
        } catch (error) {
          reject(error as MeridianError);
        }
        charge.leave();
      });
    }).catch((error: MeridianError) => Promise.reject(statusOf(error)));
  };
}
