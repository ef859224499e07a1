import { once } from "node:events";
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from "node:http2";

import { messageReader } from "./message-reader.ts";

/**
 * Flow control window: the number of bytes that a server may send without waiting for the client.
 */
const streamWindowBytes = 2 ** 26;
const connectionWindowBytes = 2 ** 30;
/** Node's memory limit for one connection, in megabytes. */
const memoryMax = 1_000;
const prefixBytes = 5;

/** Receives the response to a call, or undefined if the call was refused or lost. */
export type OnAnswer = (message: Buffer | undefined) => void;

/** Sends a message on a stream. `isLast` also closes the sending side. */
export type Send = (message: Buffer, isLast?: boolean) => void;

interface Call {
  readonly sinceMs: number;
  readonly stream: ClientHttp2Stream;
}

/**
 * A minimal gRPC connection for generating load. It detects only whether a call succeeded: a
 * successful call returns a message, and a refused call does not.
 */
export class GrpcConnection {
  readonly #session: ClientHttp2Session;
  /** Pending calls, oldest first. */
  readonly #calls = new Set<Call>();

  private constructor(session: ClientHttp2Session, onClose: () => void) {
    this.#session = session;
    session.once("close", onClose);
    session.once("goaway", () => session.destroy());
  }

  /** Connects to host:port, or rejects if no server listens. Calls `onClose` once on disconnect. */
  static async connect(address: string, onClose: () => void = () => {}): Promise<GrpcConnection> {
    const session = connect(`http://${address}`, {
      maxSessionMemory: memoryMax,
      settings: { initialWindowSize: streamWindowBytes, enablePush: false },
    });
    await once(session, "connect");
    session.on("error", () => undefined);
    session.setLocalWindowSize(connectionWindowBytes);
    return new GrpcConnection(session, onClose);
  }

  /** Calls a method. */
  call(method: string, message: Buffer, onAnswer: OnAnswer): void {
    if (this.#session.destroyed) {
      onAnswer(undefined);
      return;
    }
    let answer: Buffer | undefined;
    const stream = this.#open(method, (received) => {
      answer = received;
    });
    const call = { sinceMs: performance.now(), stream };
    this.#calls.add(call);
    stream.once("close", () => {
      this.#calls.delete(call);
      onAnswer(answer);
    });
    stream.end(framed(message));
  }

  /** Opens a bidirectional stream. The returned function sends a message. */
  stream(method: string, onMessage: (message: Buffer) => void): Send {
    const stream = this.#open(method, onMessage);
    return (message, isLast) => stream[isLast === true ? "end" : "write"](framed(message));
  }

  /** Cancels the oldest call if it is older than `olderThanMs`. The call counts as lost. */
  giveUpOldest(olderThanMs: number): void {
    const [oldest] = this.#calls;
    if (oldest === undefined || performance.now() - oldest.sinceMs < olderThanMs) return;
    this.#calls.delete(oldest);
    oldest.stream.close(constants.NGHTTP2_CANCEL);
  }

  /** Closes the connection. Pending calls fail as lost. */
  close(): void {
    this.#session.destroy();
  }

  #open(method: string, onMessage: (message: Buffer) => void): ClientHttp2Stream {
    const stream = this.#session.request({
      ":method": "POST",
      ":path": method,
      "content-type": "application/grpc",
      te: "trailers",
    });
    stream.on("error", () => undefined);
    stream.on("data", messageReader(prefixBytes, onMessage));
    return stream;
  }
}

function framed(message: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(prefixBytes + message.length);
  bytes.writeUInt8(0);
  bytes.writeUInt32BE(message.length, 1);
  message.copy(bytes, prefixBytes);
  return bytes;
}
