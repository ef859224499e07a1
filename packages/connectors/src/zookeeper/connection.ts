import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";

import {
  authRequest,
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

import type { ServerPlace } from "../source-place.ts";
import { readSessionId } from "./records.ts";

/** Maximum response size. ZooKeeper's default limit is 1 MiB, but operators can raise it. */
const answerBytesMax = 64 << 20;
const sessionMs = 60_000;
const pingMs = 1_000;
/** Read timeout. A live server responds to every ping. */
const silenceMs = 10_000;
/** The id and password with which a client requests a new session. */
const noSession = "0".repeat(16 + 32);

/** An error returned by a ZooKeeper server. */
export class ZookeeperError extends Error {
  override readonly name = "ZookeeperError";
  /** The ZooKeeper error code; see `errorCode`. */
  readonly error: number;

  constructor(error: number) {
    super(`the ZooKeeper server returned error ${error}`);
    this.error = error;
  }
}

/** Thrown if the session that the client tried to resume has expired. */
export class SessionExpiredError extends Error {
  override readonly name = "SessionExpiredError";
}

/** A session with a ZooKeeper server. */
export class ZookeeperSocket implements Disposable {
  /** Called with the path of each watch event, before any response that reflects the change. */
  onEvent: (path: string) => void = () => undefined;
  /** Called once when the server or the network ends the connection. */
  onLost: (reason: Error) => void = () => undefined;
  /** Id and password of the session, in hexadecimal. The first 16 digits are the id. */
  session: string = noSession;
  /** The session timeout that the server granted. */
  timeoutMs = 0;
  /** The zxid of the last response. All events up to it have arrived. */
  zxid = 0;
  readonly place: ServerPlace;
  readonly #socket: Socket;
  readonly #packets = new PacketReader(answerBytesMax);
  readonly #waiting = new Map<number, (answer: Buffer | Error) => void>();
  readonly #pinging: NodeJS.Timeout;
  #last = 0;
  /** Why the connection has ended. */
  #failure: Error | undefined;
  #heardMs = performance.now();
  #onGreeted: ((packet: Buffer) => void) | undefined;

  private constructor(place: ServerPlace, socket: Socket) {
    this.place = place;
    this.#socket = socket;
    this.#pinging = setInterval(() => this.#ping(), pingMs);
    socket.on("data", (bytes: Buffer) => this.#onData(bytes));
  }

  /**
   * Opens a session, or resumes `session`. `auth` is `scheme:proof`, such as `digest:ann:secret`.
   * @throws {Error} if the server is unreachable, or does not accept clients.
   */
  static async open(place: ServerPlace, session: string = noSession): Promise<ZookeeperSocket> {
    const { host, port, auth, tls } = place;
    const socket = tls === undefined ? connect({ host, port }) : connectTls({ host, port, ...tls });
    return await new Promise((resolve, reject) => {
      const silent = new Error("no ZooKeeper server is reachable at this address");
      socket.setTimeout(silenceMs, () => socket.destroy(silent));
      socket.once("error", reject);
      socket.once("connect", () => {
        const connection = new ZookeeperSocket(place, socket.setKeepAlive(true, silenceMs));
        const fail = (error?: Error): void => {
          const reason = error ?? new Error("the server closed the connection");
          reject(reason);
          connection.#fail(reason);
        };
        socket.on("error", fail);
        socket.once("close", () => fail());
        connection.#onGreeted = (packet) => {
          const from = new JuteReader(packet);
          from.int(); // The protocol version.
          connection.timeoutMs = from.int();
          connection.session = readSessionId(from) + from.buffer().toString("hex");
          if (connection.timeoutMs <= 0)
            socket.destroy(new SessionExpiredError("the server refused the session"));
          else if (auth === undefined) resolve(connection);
          else connection.#prove(auth).then(() => resolve(connection), reject);
        };
        connection.#greet(session);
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
    this.#last = xidAfter(this.#last);
    const bytes = await this.#request(this.#last, type, (to) => request.write(to, value));
    return response.read(new JuteReader(bytes));
  }

  /** Closes the connection, but leaves the session open for the next connection. */
  detach(): void {
    this.onLost = () => undefined;
    this.#fail(new Error("the connection was closed"));
    this.#socket.destroy();
  }

  [Symbol.dispose](): void {
    this.onLost = () => undefined;
    this.#fail(new Error("the connection was closed"));
    this.#send(xidAfter(this.#last), opcode.closeSession);
    this.#socket.end();
  }

  #ping(): void {
    if (performance.now() - this.#heardMs < silenceMs) this.#send(xid.ping, opcode.ping);
    else this.#socket.destroy(new Error("no ZooKeeper server is reachable at this address"));
  }

  #greet(session: string): void {
    const to = new JuteWriter();
    const bytes = Buffer.from(session, "hex");
    // Send the protocol version, the last zxid that the client has seen, and the session timeout.
    to.int(0);
    to.long(0);
    to.int(sessionMs);
    for (const at of [0, 4]) to.int(bytes.readInt32BE(at));
    to.buffer(bytes.subarray(8));
    // Do not accept read-only servers, which have no quorum and may be stale.
    to.bool(false);
    this.#socket.write(to.packet());
  }

  async #prove(auth: string): Promise<void> {
    const [scheme = "", ...proof] = auth.split(":");
    const value = { type: 0, scheme, auth: Buffer.from(proof.join(":")) };
    const asked = this.#request(xid.auth, opcode.auth, (to) => authRequest.write(to, value));
    await asked.catch((cause: unknown) => {
      throw new Error(`the server rejected the ${scheme}: credentials`, { cause });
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
        this.#socket.destroy(new Error(`a response of ${next.length} bytes is too large`));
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
    const { xid: number, zxid, error } = replyHeader.read(from);
    if (number === xid.event) {
      this.onEvent(watchEvent.read(from).path);
      return;
    }
    this.zxid = Math.max(this.zxid, zxid);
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

/** The number of the next request. Numbers have 32 bits, and the negative ones are reserved. */
export function xidAfter(last: number): number {
  return (last % 0x7f_ff_ff_ff) + 1;
}

/** Whether an error is a server error with the given code. */
export function isRefusal(error: unknown, code: number): boolean {
  return error instanceof ZookeeperError && error.error === code;
}
