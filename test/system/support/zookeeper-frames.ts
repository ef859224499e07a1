/** A minimal client of ZooKeeper's wire protocol, enough to read and write nodes. */
import { connect, type Socket } from "node:net";

type Field = string | number | boolean | Buffer;

const pingXid = -2;

/** Request opcodes. */
export const zookeeperRequest = {
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getChildren: 8,
  sync: 9,
  auth: 100,
} as const;

/** A connection that sends raw fields and returns the error code of each response. */
export class ZookeeperFrames implements Disposable {
  /** Number of answers to pings, counted while a response is awaited. */
  pongs = 0;
  readonly #socket: Socket;
  readonly #answers: AsyncIterator<Buffer>;
  #xid = 0;
  /** The most recently awaited response. A generator would queue its callers in quadratic time. */
  #latest: Promise<IteratorResult<Buffer>> | undefined;

  private constructor(address: string) {
    const [host = "", port = ""] = address.split(":");
    this.#socket = connect(Number(port), host);
    this.#answers = packetsOf(this.#socket, () => void (this.pongs += 1));
  }

  /** Connects and opens a session. */
  static async open(address: string): Promise<ZookeeperFrames> {
    const client = new ZookeeperFrames(address);
    const [protocol, seenAndSession, timeoutMs] = [0, Buffer.alloc(8), 20_000];
    client.#send(protocol, seenAndSession, timeoutMs, seenAndSession, 16, Buffer.alloc(16));
    await client.#answers.next();
    return client;
  }

  /**
   * Opens a session, or resumes the one from an earlier response, and disconnects. Returns the
   * response, or undefined if the server closed the connection without sending one.
   */
  static async greet(
    address: string,
    earlier: Buffer = Buffer.alloc(36),
  ): Promise<Buffer | undefined> {
    using client = new ZookeeperFrames(address);
    const [session, password] = [earlier.subarray(8, 16), earlier.subarray(20, 36)];
    client.#send(0, Buffer.alloc(8), 20_000, session, 16, password);
    return (await client.#answers.next()).value as Buffer | undefined;
  }

  /** Sends a request and returns the error code of its response, which is 0 on success. */
  async ask(type: number, ...fields: readonly Field[]): Promise<number> {
    const errorAt = 12;
    return (await this.exchange(type, ...fields)).readInt32BE(errorAt);
  }

  /** Sends a request and returns its whole response. */
  async exchange(type: number, ...fields: readonly Field[]): Promise<Buffer> {
    this.send(type, ...fields);
    this.#latest = Promise.resolve(this.#latest).then(() => this.#answers.next());
    const { value, done } = await this.#latest;
    if (done === true) throw new Error("the server has ended the connection");
    return value as Buffer;
  }

  /** Sends a request without reading its response. */
  send(type: number, ...fields: readonly Field[]): void {
    this.#xid += 1;
    this.#send(type === zookeeperRequest.auth ? -4 : this.#xid, type, ...fields);
  }

  /** Sends raw bytes, which need not be a complete packet. */
  sendPart(bytes: Buffer): void {
    this.#socket.write(bytes);
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }

  #send(...fields: readonly Field[]): void {
    const body = Buffer.concat(fields.map(bytesOf));
    this.#socket.write(Buffer.concat([bytesOf(body.byteLength), body]));
  }
}

function bytesOf(field: Field): Buffer {
  if (Buffer.isBuffer(field)) return field;
  if (typeof field === "boolean") return Buffer.from([field ? 1 : 0]);
  if (typeof field === "string") {
    return Buffer.concat([bytesOf(Buffer.byteLength(field)), Buffer.from(field)]);
  }
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(field);
  return bytes;
}

async function* packetsOf(socket: Socket, onPong: () => void): AsyncGenerator<Buffer> {
  let bytes = Buffer.alloc(0);
  for await (const part of socket) {
    bytes = Buffer.concat([bytes, part as Buffer]);
    while (bytes.byteLength >= 4 && bytes.byteLength >= 4 + bytes.readInt32BE()) {
      const end = 4 + bytes.readInt32BE();
      // A busy door sends pings, which answer no request.
      if (bytes.readInt32BE(4) !== pingXid) yield bytes.subarray(4, end);
      else onPong();
      bytes = bytes.subarray(end);
    }
  }
}
