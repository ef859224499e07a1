import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { JuteReader } from "../../src/zookeeper/jute/reader.ts";
import type { Shape } from "../../src/zookeeper/jute/shape.ts";
import { JuteWriter } from "../../src/zookeeper/jute/writer.ts";
import {
  connectRequest,
  connectResponse,
  createRequest,
  replyHeader,
} from "../../src/zookeeper/protocol/record.ts";

/** A client that sends arbitrary bytes, valid or not, and collects the packets that it receives. */
export class RawClient {
  /** The session timeout that the client requests. */
  timeoutMs = 20_000;
  /** The zxid that the client claims to have seen. */
  lastZxidSeen = 0;
  readonly #socket: Socket;
  #bytes = Buffer.alloc(0);

  /** `address` is a door's host:port. */
  constructor(address: string) {
    const [host = "", port = ""] = address.split(":");
    this.#socket = connect(Number(port), host);
    this.#socket.on("error", () => undefined);
  }

  send(bytes: Buffer): void {
    this.#socket.write(bytes);
  }

  /** Returns the next packet, or undefined once the door has closed the connection. */
  async packet(): Promise<JuteReader | undefined> {
    for (;;) {
      const length = this.#bytes.byteLength < 4 ? Infinity : this.#bytes.readInt32BE(0);
      if (this.#bytes.byteLength >= length + 4) {
        const packet = this.#bytes.subarray(4, length + 4);
        this.#bytes = this.#bytes.subarray(length + 4);
        return new JuteReader(packet);
      }
      if (this.#socket.readableEnded) return undefined;
      const waited = new AbortController();
      const { signal } = waited;
      await Promise.race(["readable", "end"].map((name) => once(this.#socket, name, { signal })));
      waited.abort();
      const more = this.#socket.read() as Buffer | null;
      if (more !== null) this.#bytes = Buffer.concat([this.#bytes, more]);
    }
  }

  /**
   * Sends the handshake. If `takesReadOnly` is undefined, uses the old 44-byte form, which has no
   * read-only flag.
   */
  async greet(sessionId = 0, password: Uint8Array = Buffer.alloc(16), takesReadOnly?: boolean) {
    const to = new JuteWriter();
    const { lastZxidSeen, timeoutMs } = this;
    const common = { protocolVersion: 0, lastZxidSeen, timeoutMs };
    connectRequest.write(to, { ...common, sessionId, password });
    if (takesReadOnly !== undefined) to.bool(takesReadOnly);
    this.send(to.packet());
    const answer = await this.packet();
    if (answer === undefined) return undefined;
    return { ...connectResponse.read(answer), isReadOnly: answer.left > 0 && answer.bool() };
  }

  /** Sends a request, and returns the header and the body of the next packet. */
  async call(type: number, body?: Uint8Array) {
    this.send(request(1, type, body));
    return await this.reply();
  }

  /** Returns the next packet's header and body, or undefined once the connection is closed. */
  async reply() {
    const body = await this.packet();
    return body && { ...replyHeader.read(body), body };
  }

  /** Sends the last bytes, and closes the connection without waiting for responses. */
  hangUp(bytes: Buffer): void {
    this.#socket.end(bytes);
    this.#socket.resume();
  }

  close(): void {
    this.#socket.destroy();
  }
}

/** Encodes the arguments of a request. */
export function bodyOf<T>(shape: Shape<T>, value: T): Buffer {
  const to = new JuteWriter();
  shape.write(to, value);
  return to.packet().subarray(4);
}

/** Encodes the arguments that create an empty node with an open ACL. */
export function creation(path: string, flags = 0): Buffer {
  const acl = [{ permissions: 31, scheme: "world", id: "anyone" }];
  return bodyOf(createRequest, { path, data: undefined, acl, flags });
}

/** Builds a packet with a request header. */
export function request(xid: number, type: number, body: Uint8Array = Buffer.alloc(0)): Buffer {
  const head = Buffer.alloc(12);
  head.writeInt32BE(8 + body.byteLength, 0);
  head.writeInt32BE(xid, 4);
  head.writeInt32BE(type, 8);
  return Buffer.concat([head, body]);
}
