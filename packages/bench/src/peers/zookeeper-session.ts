import { connect, type Socket } from "node:net";

import { messageReader } from "./message-reader.ts";

const lengthBytes = 4;
const headerBytes = 16;
const passwordBytes = 16;
const timeoutMs = 30_000;
const pingMs = 10_000;

/** Protocol constants: `ZooDefs.OpCode`, and the `xid` values of unsolicited messages. */
const codes = {
  create: 1,
  delete: 2,
  getData: 4,
  setData: 5,
  getChildren: 8,
  ping: 11,
  addWatch: 106,
} as const;
const eventXid = -1;
const pingXid = -2;
/** `AddWatchMode.PERSISTENT`: a persistent, non-recursive watch. */
const persistent = 0;
const anyVersion = -1;
/** Flags of `CreateMode`. */
const modes = { persistent: 0, "ephemeral-sequential": 3 } as const;
const allPermissions = 31;
const nodeExists = -110;
const noWatch = Buffer.alloc(1);

/**
 * A ZooKeeper session on a raw connection, which implements just enough of the protocol for
 * reads, writes, locks and watches. The Java client needs two threads per session, which does not
 * scale to ten thousand sessions. Requests reject if the server refuses or the connection ends.
 */
export class RawZookeeperSession {
  readonly #socket: Socket;
  readonly #onEvent: () => void;
  readonly #onAnswer = new Map<number, (reply: Buffer | undefined) => void>();
  readonly #pinging: NodeJS.Timeout;
  #onOpen: (() => void) | undefined;
  #xid = 0;

  private constructor(socket: Socket, onEvent: () => void, onOpen: () => void) {
    this.#socket = socket;
    this.#onEvent = onEvent;
    this.#onOpen = onOpen;
    socket.setNoDelay(true);
    socket.on(
      "data",
      messageReader(lengthBytes, (message) => this.#onMessage(message)),
    );
    this.#pinging = setInterval(() => this.#send(request(pingXid, codes.ping)), pingMs);
    socket.once("close", () => {
      clearInterval(this.#pinging);
      for (const answered of this.#onAnswer.values()) answered(undefined);
    });
    this.#send(helloMessage());
  }

  /** Opens a session at host:port. Calls `onEvent` for each event, and `onLost` when it ends. */
  static open(
    address: string,
    onEvent: () => void,
    onLost: () => void,
  ): Promise<RawZookeeperSession> {
    const [host = "", port] = address.split(":");
    return new Promise((resolve, reject) => {
      const socket = connect({ host, port: Number(port) });
      socket.once("error", reject);
      socket.once("close", () => reject(new Error(`${address} closed the connection`)));
      socket.once("connect", () => {
        const session = new RawZookeeperSession(socket, onEvent, () => resolve(session));
        socket.once("close", onLost);
      });
    });
  }

  /** Watches a node's data until the session ends. */
  async watch(path: string): Promise<void> {
    await this.#ask(codes.addWatch, [bufferOf(path), int32(persistent)]);
  }

  /** Creates a node that is open to all, unless it exists. Returns its path. */
  async create(path: string, data: Buffer, mode: keyof typeof modes): Promise<string> {
    const acl = [int32(1), int32(allPermissions), bufferOf("world"), bufferOf("anyone")];
    const fields = [bufferOf(path), bufferOf(data), ...acl, int32(modes[mode])];
    const body = await this.#ask(codes.create, fields, nodeExists);
    return body.length === 0 ? path : body.toString("utf8", lengthBytes);
  }

  /** Deletes a node. */
  async delete(path: string): Promise<void> {
    await this.#ask(codes.delete, [bufferOf(path), int32(anyVersion)]);
  }

  /** Reads a node's data, and returns its size. */
  async getData(path: string): Promise<number> {
    return (await this.#ask(codes.getData, [bufferOf(path), noWatch])).readInt32BE(0);
  }

  /** Replaces a node's data. */
  async setData(path: string, data: Buffer): Promise<void> {
    await this.#ask(codes.setData, [bufferOf(path), bufferOf(data), int32(anyVersion)]);
  }

  /** Lists a node's children, and returns their number. */
  async countChildren(path: string): Promise<number> {
    return (await this.#ask(codes.getChildren, [bufferOf(path), noWatch])).readInt32BE(0);
  }

  /** Resolves with the body of the reply, if that has no error or the tolerated one. */
  #ask(code: number, fields: readonly Buffer[], tolerated = 0): Promise<Buffer> {
    this.#xid += 1;
    const xid = this.#xid;
    return new Promise((resolve, reject) => {
      const answered = (reply: Buffer | undefined): void => {
        const error = reply?.readInt32BE(headerBytes - lengthBytes);
        if (reply === undefined) reject(new Error("the ZooKeeper connection was lost"));
        else if (error === 0 || error === tolerated) resolve(reply.subarray(headerBytes));
        else reject(new Error(`ZooKeeper rejected request ${code} with error ${error}`));
      };
      if (this.#socket.destroyed) answered(undefined);
      else this.#onAnswer.set(xid, answered);
      this.#send(request(xid, code, ...fields));
    });
  }

  #send(message: Buffer): void {
    this.#socket.write(message);
  }

  #onMessage(message: Buffer): void {
    if (this.#onOpen !== undefined) {
      // The server's first message is the connect response.
      this.#onOpen();
      this.#onOpen = undefined;
      return;
    }
    const xid = message.readInt32BE(0);
    if (xid === eventXid) this.#onEvent();
    const answered = this.#onAnswer.get(xid);
    this.#onAnswer.delete(xid);
    answered?.(message);
  }
}

/** Encodes a `ConnectRequest` for a new session that has seen no zxid. */
function helloMessage(): Buffer {
  const nothing = Buffer.alloc(8);
  const isReadOnly = Buffer.alloc(1);
  const password = bufferOf(Buffer.alloc(passwordBytes));
  return framed([int32(0), nothing, int32(timeoutMs), nothing, password, isReadOnly]);
}

function request(xid: number, code: number, ...fields: readonly Buffer[]): Buffer {
  return framed([int32(xid), int32(code), ...fields]);
}

function framed(fields: readonly Buffer[]): Buffer {
  const body = Buffer.concat(fields);
  return Buffer.concat([int32(body.length), body]);
}

/** Encodes a string or buffer: its length, then its bytes. */
function bufferOf(value: string | Buffer): Buffer {
  const bytes = Buffer.from(value);
  return Buffer.concat([int32(bytes.length), bytes]);
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
