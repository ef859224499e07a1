import { connect, constants, type ClientHttp2Session } from "node:http2";

import { type ClientTls, secureContextOf } from "@meridian/transport";

const { HTTP2_HEADER_METHOD, HTTP2_HEADER_PATH, HTTP2_HEADER_CONTENT_TYPE } = constants;

/** An empty HealthCheckRequest (the whole server) as one uncompressed gRPC message. */
const emptyMessage = Buffer.alloc(5);
/** An encoded SERVING HealthCheckResponse: the five-byte frame header, then field 1, value 1. */
const serving = Buffer.from([0, 0, 0, 0, 2, 0x08, 0x01]);
const answerBytesMax = 1024;

/**
 * Checks one node's standard health service (grpc.health.v1), as a load balancer would. Both
 * messages are fixed, so this uses plain HTTP/2, which is cheap even with three dozen nodes.
 */
export class HealthProbe {
  readonly #address: string;
  readonly #tls: ClientTls | undefined;
  #session: ClientHttp2Session | undefined;

  constructor(address: string, tls?: ClientTls) {
    this.#address = address;
    this.#tls = tls;
  }

  /** Resolves with whether the node is serving, or false on timeout. Never rejects. */
  check(deadlineMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const stream = this.#connected().request({
        [HTTP2_HEADER_METHOD]: "POST",
        [HTTP2_HEADER_PATH]: "/grpc.health.v1.Health/Check",
        [HTTP2_HEADER_CONTENT_TYPE]: "application/grpc",
        te: "trailers",
      });
      const chunks: Buffer[] = [];
      stream.setTimeout(deadlineMs, () => stream.close());
      stream.on("data", (chunk: Buffer) => {
        chunks.push(chunk);
        if (chunks.reduce((sum, { byteLength }) => sum + byteLength, 0) > answerBytesMax)
          stream.close();
      });
      stream.on("error", () => {});
      stream.on("close", () => resolve(Buffer.concat(chunks).equals(serving)));
      stream.end(emptyMessage);
    });
  }

  close(): void {
    this.#session?.destroy();
  }

  #connected(): ClientHttp2Session {
    if (this.#session === undefined || this.#session.closed || this.#session.destroyed) {
      this.#session = connectTo(this.#address, this.#tls);
      // If the node is not up yet, this session's request fails and the next check reconnects.
      this.#session.on("error", () => {});
    }
    return this.#session;
  }
}

function connectTo(address: string, tls: ClientTls | undefined): ClientHttp2Session {
  if (tls === undefined) return connect(`http://${address}`);
  const secureContext = secureContextOf(tls);
  // Local certificates are issued for localhost. SNI requires a name, not an IP address.
  return connect(`https://${address}`, { secureContext, servername: "localhost" });
}
