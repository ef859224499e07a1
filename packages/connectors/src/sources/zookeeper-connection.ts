import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";

import {
  authRequest,
  connectRequest,
  connectResponse,
  JuteReader,
  JuteWriter,
  opcode,
  PacketReader,
  replyHeader,
  requestHeader,
  type Shape,
  watchEvent,
  xid,
} from "@meridian/doors/zookeeper-protocol";

import type { ServerPlace } from "./source-place.ts";

/** Maximum response size. ZooKeeper's limit is 1 MiB, but operators may have raised it. */
const answerBytesMax = 64 << 20;
const [sessionMs, pingMs] = [30_000, 3_000];
/** Read timeout. A live server responds to every ping. */
const silenceMs = 10_000;
const passwordBytes = 16;

/** An error returned by a ZooKeeper server. */
export class ZookeeperError extends Error {
  override readonly name = "ZookeeperError";
  /** As in `errorCode`. */
  readonly error: number;

  constructor(error: number) {
    super(`the ZooKeeper server refuses with error ${error}`);
    this.error = error;
  }
}

/** A session with a ZooKeeper server. */
export class ZookeeperConnection implements Disposable {
  /** Called with the path of each watch event, before any response that reflects the change. */
  onEvent: (path: string) => void = () => undefined;
  /** Called once when the server or the network ends the connection. */
  onLost: (reason: Error) => void = () => undefined;
  readonly #socket: Socket;
  readonly #packets = new PacketReader(answerBytesMax);
  readonly #waiting = new Map<number, (answer: Buffer | Error) => void>();
  readonly #pinging: NodeJS.Timeout;
  #last = 0;
  /** Why the connection has ended. */
  #failure: Error | undefined;
  #heardMs = performance.now();
  #onGreeted: ((packet: Buffer) => void) | undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    this.#pinging = setInterval(() => this.#ping(), pingMs);
    socket.on("data", (bytes: Buffer) => this.#onData(bytes));
  }

  /**
   * Opens a session. `auth` is `scheme:proof`, such as `digest:ann:secret`.
   * @throws {Error} when the server cannot be reached, or takes no clients.
   */
  static async open({ host, port, auth, tls }: ServerPlace): Promise<ZookeeperConnection> {
    const socket = tls === undefined ? connect({ host, port }) : connectTls({ host, port, ...tls });
    return await new Promise((resolve, reject) => {
      const silent = new Error("no ZooKeeper server answers there");
      socket.setTimeout(silenceMs, () => socket.destroy(silent));
      socket.once("error", reject);
      socket.once("connect", () => {
        const connection = new ZookeeperConnection(socket);
        const fail = (error?: Error): void => {
          const reason = error ?? new Error("the server ended the connection");
          reject(reason);
          connection.#fail(reason);
        };
        socket.on("error", fail);
        socket.once("close", () => fail());
        connection.#onGreeted = (packet) => {
          const { sessionId } = connectResponse.read(new JuteReader(packet));
          const refuse = (error: Error): void => void socket.destroy(error);
          if (sessionId === 0) refuse(new Error("the server refuses a session"));
          else if (auth === undefined) resolve(connection);
          else connection.#prove(auth).then(() => resolve(connection), reject);
        };
        connection.#greet();
      });
    });
  }

  /**
   * Sends a request and decodes its response.
   * @throws {ZookeeperError} with the server's error code.
   * @throws {Error} if the connection has ended.
   */
  async ask<Asked, Answered>(
    type: number,
    [request, value]: readonly [Shape<Asked>, Asked],
    response: Shape<Answered>,
  ): Promise<Answered> {
    this.#last += 1;
    const bytes = await this.#request(this.#last, type, (to) => request.write(to, value));
    return response.read(new JuteReader(bytes));
  }

  [Symbol.dispose](): void {
    this.onLost = () => undefined;
    this.#fail(new Error("the connection was closed"));
    this.#send(this.#last + 1, opcode.closeSession);
    this.#socket.end();
  }

  #ping(): void {
    if (performance.now() - this.#heardMs < silenceMs) this.#send(xid.ping, opcode.ping);
    else this.#socket.destroy(new Error("no ZooKeeper server answers there"));
  }

  #greet(): void {
    const to = new JuteWriter();
    const password = new Uint8Array(passwordBytes);
    const hello = { protocolVersion: 0, lastZxidSeen: 0, timeoutMs: sessionMs, sessionId: 0 };
    connectRequest.write(to, { ...hello, password });
    // Refuse read-only servers, which have no quorum and may be stale.
    to.bool(false);
    this.#socket.write(to.packet());
  }

  async #prove(auth: string): Promise<void> {
    const [scheme = "", ...proof] = auth.split(":");
    const value = { type: 0, scheme, auth: Buffer.from(proof.join(":")) };
    const asked = this.#request(xid.auth, opcode.auth, (to) => authRequest.write(to, value));
    await asked.catch((cause: unknown) => {
      throw new Error(`the server does not accept ${scheme}: as a proof`, { cause });
    });
  }

  #request(number: number, type: number, write: (to: JuteWriter) => void): Promise<Buffer> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => {
      this.#waiting.set(number, (answer) => {
        if (answer instanceof Error) reject(answer);
        else resolve(answer);
      });
      this.#send(number, type, write);
    });
  }

  #send(number: number, type: number, write: (to: JuteWriter) => void = () => {}): void {
    const to = new JuteWriter();
    requestHeader.write(to, { xid: number, type });
    write(to);
    this.#socket.write(to.packet());
  }

  #onData(bytes: Buffer): void {
    this.#heardMs = performance.now();
    this.#packets.push(bytes);
    for (let next = this.#packets.next(); next !== undefined; next = this.#packets.next()) {
      if (next.kind === "too-long") {
        this.#socket.destroy(new Error(`an answer of ${next.length} bytes is too long`));
        return;
      }
      this.#onPacket(next.bytes);
    }
  }

  #onPacket(packet: Buffer): void {
    const greeted = this.#onGreeted;
    if (greeted !== undefined) {
      this.#onGreeted = undefined;
      greeted(packet);
      return;
    }
    const from = new JuteReader(packet);
    const { xid: number, error } = replyHeader.read(from);
    if (number === xid.event) {
      this.onEvent(watchEvent.read(from).path);
      return;
    }
    const answer = this.#waiting.get(number);
    this.#waiting.delete(number);
    const rest = packet.subarray(packet.byteLength - from.left);
    answer?.(error === 0 ? rest : new ZookeeperError(error));
  }

  #fail(reason: Error): void {
    this.#failure ??= reason;
    clearInterval(this.#pinging);
    for (const answer of this.#waiting.values()) answer(reason);
    this.#waiting.clear();
    const { onLost } = this;
    this.onLost = () => undefined;
    onLost(reason);
  }
}
