import { constants, type ServerHttp2Stream } from "node:http2";
import type { MeridianError } from "@meridian/wire";
import { removeReader } from "../internals.ts";
import { statusOf } from "../status.ts";

/**
 * Ends a stream at the HTTP/2 level, bypassing grpc-js, and stops reading it, sending a status if
 * the response has not begun. Any later output from grpc-js or the call's handler is dropped.
 */
export function refuseStream(stream: ServerHttp2Stream, error: MeridianError): void {
  if (stream.destroyed || stream.closed) return void stream.destroy();
  // grpc-js would also respond once the message or the stream ends, and Node.js would throw.
  removeReader(stream);
  stream.removeAllListeners("end");
  stream.resume();
  if (stream.headersSent) return stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
  const { code, details, metadata } = statusOf(error);
  const trailers = {
    "grpc-status": String(code),
    "grpc-message": encodeURI(details ?? ""),
    ...metadata?.toHttp2Headers(),
  };
  stream.once("wantTrailers", () => {
    stream.sendTrailers(trailers);
    stream.sendTrailers = ignore;
    // Closing the stream immediately would lose the trailers.
    setImmediate(() => stream.close(constants.NGHTTP2_NO_ERROR));
  });
  const headers = { ":status": 200, "content-type": "application/grpc" };
  stream.respond(headers, { waitForTrailers: true });
  stream.end();
  // A second response would throw and crash the process.
  stream.respond = ignore;
}

function ignore(): void {}
