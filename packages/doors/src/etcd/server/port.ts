import type net from "node:net";
import type { Clock } from "@meridian/serving";
import { type AdmissionControl, DoorPort, inTurnOf, type PortSecurity } from "@meridian/transport";
import { clientOf } from "./client.ts";
import type { Connection } from "./protocols.ts";

/** How long a client may take to send its first bytes. */
const firstBytesMs = 30_000;
/** The first bytes of the HTTP/2 connection preface. */
const preface = "PRI";
/** A connection's first bytes may hold a hundred calls, which Node.js parses in one step. */
const firstBytesCost = 256 * 1024;

/** A port that serves both gRPC and HTTP/1.1. A connection's first bytes identify its protocol. */
export class Port {
  readonly #port: DoorPort;
  readonly #clock: Clock;
  /** The open connections, and the time at which each was accepted. */
  readonly #sockets = new Map<net.Socket, number>();

  constructor(clock: Clock, adopt: (connection: Connection) => void, security?: PortSecurity) {
    this.#clock = clock;
    this.#port = new DoorPort((socket) => this.#accept(socket, adopt), security);
  }

  /** The connected clients, and the age of each connection. */
  clients(): readonly { readonly address: string; readonly connectedMs: number }[] {
    return [...this.#sockets].map(([socket, sinceMs]) => {
      const { remoteAddress = "", remotePort = 0 } = socket;
      return {
        address: `${remoteAddress}:${remotePort}`,
        connectedMs: Math.round(this.#clock.nowMs() - sinceMs),
      };
    });
  }

  /** Closes all connections. */
  disconnect(): void {
    for (const socket of this.#sockets.keys()) socket.destroy();
  }

  /** Returns the bound port. See `DoorPort.listen`. */
  async listen(host: string, port: number, admission?: AdmissionControl): Promise<number> {
    await this.#port.listen(host, port, admission);
    return this.#port.number;
  }

  /** See `DoorPort.secure`. */
  secure(security: PortSecurity | undefined): void {
    this.#port.secure(security);
  }

  async close(): Promise<void> {
    const closed = this.#port.close();
    this.disconnect();
    await closed;
  }

  #accept(socket: net.Socket, adopt: (connection: Connection) => void): void {
    this.#sockets.set(socket, this.#clock.nowMs());
    socket.on("close", () => this.#sockets.delete(socket));
    socket.on("error", () => socket.destroy());
    socket.setTimeout(firstBytesMs, () => socket.destroy());
    let first = Buffer.alloc(0);
    const look = (): void => {
      const chunk = socket.read() as Buffer | null;
      if (chunk === null) return;
      first = Buffer.concat([first, chunk]);
      const start = first.toString("latin1", 0, preface.length);
      if (first.byteLength < preface.length && preface.startsWith(start)) return;
      socket.off("readable", look);
      socket.setTimeout(0);
      socket.removeAllListeners("timeout");
      socket.unshift(first);
      inTurnOf(socket, firstBytesCost, () => {
        adopt({ stream: socket, isHttp2: start === preface, client: clientOf(socket) });
      });
    };
    socket.on("readable", look);
  }
}
