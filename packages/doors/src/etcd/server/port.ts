import { once } from "node:events";
import type net from "node:net";
import type { Clock } from "@meridian/serving";
import { createSocketServer, type SocketServerOptions } from "@meridian/transport";
import { clientOf } from "./client.ts";
import type { Connection } from "./protocols.ts";

/** A port's TLS certificates, and a callback for rejected clients. */
export type PortSecurity = Omit<SocketServerOptions, "onSocket">;
const plain: PortSecurity = { tls: undefined, onRefusal: () => undefined };

/** How long a client may take to send its first bytes. */
const firstBytesMs = 30_000;
/** The first bytes of the HTTP/2 connection preface. */
const preface = "PRI";

/** A port that serves both gRPC and HTTP/1.1. A connection's first bytes identify its protocol. */
export class Port {
  readonly #server: net.Server;
  readonly #clock: Clock;
  /** The open connections, and the time at which each was accepted. */
  readonly #sockets = new Map<net.Socket, number>();

  constructor(
    clock: Clock,
    adopt: (connection: Connection) => void,
    security: PortSecurity = plain,
  ) {
    this.#clock = clock;
    this.#server = createSocketServer({
      ...security,
      onSocket: (socket) => this.#accept(socket, adopt),
    });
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

  /** Listens, and returns the bound port. @throws if the address cannot be bound. */
  async listen(host: string, port: number): Promise<number> {
    this.#server.listen(port, host);
    await once(this.#server, "listening");
    const address = this.#server.address();
    return address !== null && typeof address === "object" ? address.port : port;
  }

  async close(): Promise<void> {
    const closed = once(this.#server, "close");
    this.#server.close();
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
      adopt({ stream: socket, isHttp2: start === preface, client: clientOf(socket) });
    };
    socket.on("readable", look);
  }
}
