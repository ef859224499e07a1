import type { Socket } from "node:net";
import { RunningCharge, unchargedBytes } from "@meridian/serving";
import type { Flow, Holding } from "@meridian/transport";
import type { Packet } from "./jute/writer.ts";

/** The door's heap for an idle session, with its stream to a node. */
const sessionBytes = 14 * 1024;
/** The heap of an open request at the door and at its node, apart from the packet. */
export const requestBytes: number = 3 * 1024;
/** The memory of a packet that waits in a socket, apart from its content. */
const packetBytes = 384;
/** The rest of a larger packet counts as an answer where it is built. */
const countedBytesMax = 64 * 1024;
const nothing = Buffer.alloc(0);

/** What one ZooKeeper connection holds in the ledger. Its node charges its session once more. */
export class ConnectionCharges {
  readonly #flow: Flow;
  readonly #socket: Socket;
  readonly #cut: (reason: string) => void;
  readonly #session: Holding;
  /** The door's own records of the watches. The node that serves them counts their number. */
  readonly watches: Holding;
  readonly #requests: RunningCharge;
  #output: Holding | undefined;
  #unreadBytes = 0;
  /** The memory of the packets that this turn has written. */
  #turnBytes = 0;

  /** `cut` closes the connection and drops its output. The session stays. */
  constructor(flow: Flow, socket: Socket, cut: (reason: string) => void) {
    this.#flow = flow;
    this.#socket = socket;
    this.#cut = cut;
    this.#session = flow.hold("sessions", () => cut(this.#session.refusal()));
    this.watches = flow.hold("watches", () => cut(this.watches.refusal()));
    this.#requests = new RunningCharge(flow, "requests", () => cut(this.#requests.refusal()));
  }

  /** Charges the session, or returns why it is refused. */
  enter(): string | undefined {
    return this.#session.take(sessionBytes, 0) ? undefined : this.#session.refusal();
  }

  /** Charges the identities that the client has proved. */
  setIdentities(bytes: number): void {
    const more = sessionBytes + bytes - this.#session.size;
    if (more > 0 && !this.#session.take(more, 0)) this.#cut(this.#session.refusal());
  }

  /** Whether open requests of this size fit. If not, the door waits for an earlier answer. */
  hasRoomFor(openBytes: number): boolean {
    return this.#requests.add(openBytes - this.#requests.bytes, "can-wait");
  }

  /** Charges the open requests, and returns whether they fit. */
  takeRequests(openBytes: number): boolean {
    return this.#requests.add(openBytes - this.#requests.bytes, "exists");
  }

  /** Charges the open requests, or cuts the connection. */
  setRequests(openBytes: number): void {
    const requests = this.#requests;
    if (!this.takeRequests(openBytes)) this.#cut(requests.refusal());
    else if (requests.paidBytes > unchargedBytes) requests.trim();
  }

  /** Counts a packet that goes to the socket. */
  onWrite(packet: Packet): void {
    const bytes = Buffer.isBuffer(packet) ? packet.byteLength : packet.length * packetBytes;
    this.#turnBytes += packetBytes + Math.min(bytes, countedBytesMax);
  }

  /** Charges what the socket has kept of this turn's packets, until it has sent them. */
  onTurnEnd(wasBehind: boolean): void {
    const bytes = this.#turnBytes;
    this.#turnBytes = 0;
    if (wasBehind || bytes > unchargedBytes) this.#holdUntilSent(bytes);
  }

  /** Charges what a closing connection has yet to send, because its node has ceased to. */
  onEnding(): void {
    const bytes = this.#socket.writableLength;
    if (bytes > unchargedBytes) this.#holdUntilSent(bytes);
  }

  /** Returns all but the output, which stays until the socket has sent or dropped it. */
  release(): void {
    this.#session.release();
    this.watches.release();
    this.#requests.release();
  }

  #holdUntilSent(bytes: number): void {
    const socket = this.#socket;
    if (socket.writableLength === 0 || !socket.writable) return;
    if (this.#output === undefined) socket.once("close", () => output.release());
    const cut = (): void => this.#cut(output.refusal());
    const output: Holding = (this.#output ??= this.#flow.hold("output", cut));
    output.set((this.#unreadBytes += bytes));
    socket.write(nothing, () => output.set((this.#unreadBytes -= bytes)));
  }
}
