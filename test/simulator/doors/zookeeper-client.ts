import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { ZookeeperDoor } from "@meridian/doors";
import {
  connectRequest,
  type ConnectResponse,
  connectResponse,
  request,
} from "@meridian/doors/simulation";
import {
  errorCode,
  JuteReader,
  JuteWriter,
  opcode,
  PacketReader,
  replyHeader,
  xid,
} from "@meridian/doors/zookeeper-protocol";
import { MeridianError } from "@meridian/wire";
import { must } from "../platform/failure.ts";

/** One connection to a ZooKeeper door, over a stream in memory. It never reconnects. */
export class ZookeeperClient {
  /** Number of watch events received. */
  events = 0;
  /** Number of packets received, which includes the answers to pings. */
  packets = 0;
  isOpen = true;
  /** The highest zxid in the header of a response. */
  zxid = 0;
  readonly #socket: Duplex;
  readonly #packets = new PacketReader(1024 * 1024);
  readonly #waiting: ((packet: Buffer | undefined) => void)[] = [];
  #xid = 0;

  constructor(door: ZookeeperDoor) {
    this.#socket = new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _, done) => (this.#receive(chunk), done()),
      final: () => this.#end(),
      destroy: (_, done) => (this.#end(), done()),
    });
    const unused = { setNoDelay: () => undefined, setTimeout: () => undefined };
    door.adopt(Object.assign(this.#socket, unused) as unknown as Socket);
  }

  /** Opens a session, or resumes one. The response has no timeout if that has expired. */
  async open(timeoutMs: number, resumed?: ConnectResponse): Promise<ConnectResponse> {
    const [to, { sessionId = 0, password = Buffer.alloc(16) } = {}] = [new JuteWriter(), resumed];
    connectRequest.write(to, {
      protocolVersion: 0,
      lastZxidSeen: this.zxid,
      sessionId,
      timeoutMs,
      password,
    });
    return connectResponse.read(await this.#exchange(to.packet()));
  }

  close(): void {
    this.#socket.destroy();
  }

  /** Ends the door's input, as a FIN does. A socket closes only some steps after that. */
  hangUp(): void {
    this.#socket.push(null);
  }

  ping(): void {
    this.#socket.push(request(xid.ping, opcode.ping));
  }

  /** Returns the body of the response. */
  async call(type: number, body: Uint8Array): Promise<JuteReader> {
    const sent = (this.#xid += 1);
    const answer = await this.#exchange(request(sent, type, body));
    const { xid: answered, zxid, error } = replyHeader.read(answer);
    this.zxid = Math.max(this.zxid, zxid);
    must(answered === sent, () => `request ${sent} got the response to ${answered}`);
    const lost: number[] = [errorCode.connectionLoss, errorCode.sessionExpired];
    if (lost.includes(error)) throw new MeridianError("UNKNOWN", `ZooKeeper error ${error}`);
    must(error === 0, () => `ZooKeeper error ${error}`);
    return answer;
  }

  async #exchange(packet: Buffer): Promise<JuteReader> {
    const answer = await new Promise<Buffer | undefined>((resolve) => {
      if (!this.isOpen) return resolve(undefined);
      this.#waiting.push(resolve);
      this.#socket.push(packet);
    });
    if (answer === undefined) throw new MeridianError("UNKNOWN", "the door closed the connection");
    return new JuteReader(answer);
  }

  #end(): void {
    this.isOpen = false;
    for (const settle of this.#waiting.splice(0)) settle(undefined);
  }

  #receive(chunk: Buffer): void {
    this.#packets.push(chunk);
    for (let next = this.#packets.next(); next?.kind === "packet"; next = this.#packets.next()) {
      this.packets += 1;
      const id = next.bytes.readInt32BE(0);
      if (id === xid.event) this.events += 1;
      else if (id !== xid.ping) this.#waiting.shift()?.(next.bytes);
    }
  }
}
