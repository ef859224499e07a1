import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { AdmissionControl } from "../../flow.ts";
import { guardPort } from "../../ports/guarded-port.ts";
import { socketBelow } from "../internals.ts";
import {
  ownerOfSocket,
  type PortSecurity,
  unguardedServer,
  unlistedFault,
} from "./socket-server.ts";

/** A server without a port, which admits callers under one `PortSecurity`. */
interface Gate {
  readonly security: PortSecurity;
  readonly server: Server;
  /** Its TCP connections, each with the socket that was admitted on it. */
  readonly sockets: Map<Socket, Socket | undefined>;
}

const plain: PortSecurity = { tls: undefined, onRefusal: () => undefined };

/** The port of a door. Its number and its security can change while connections are open. */
export class DoorPort {
  readonly #onSocket: (socket: Socket) => void;
  /** An earlier gate stays while it has connections, because it watches their certificates. */
  readonly #gates = new Set<Gate>();
  #gate: Gate;
  #listener: Server | undefined;
  #isClosed = false;

  constructor(onSocket: (socket: Socket) => void, security: PortSecurity = plain) {
    this.#onSocket = onSocket;
    this.#gate = this.#gateOf(security);
  }

  /** The port that it listens on, or 0. */
  get number(): number {
    return (this.#listener?.address() as AddressInfo | null | undefined)?.port ?? 0;
  }

  /**
   * Listens on a port, and then leaves the previous one, whose connections go on. `admission`
   * charges the connections.
   * @throws if the address cannot be bound. Nothing has changed then.
   */
  async listen(host: string, port: number, admission?: AdmissionControl): Promise<void> {
    if (port !== 0 && port === this.number) return;
    const listener = createServer({ noDelay: true }, (socket) => this.#accept(socket));
    guardPort(listener, { clientsMax: Infinity, takesGuests: false }, admission);
    await once(listener.listen(port, host), "listening");
    this.#listener?.close();
    this.#listener = listener;
  }

  /** Changes who may connect, and ends the connections that are no longer allowed. */
  secure(security: PortSecurity = plain): void {
    this.#gate = this.#gateOf(security);
    for (const gate of this.#gates) {
      for (const socket of gate.sockets.values()) if (socket) this.#confirm(socket, gate);
      this.#dropIfSpent(gate);
    }
  }

  /** Admits no further caller. The door ends the admitted connections. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#listener?.close();
    const ends: Promise<unknown>[] = [];
    for (const gate of this.#gates) {
      for (const [below, admitted] of gate.sockets) {
        ends.push(new Promise((resolve) => void below.once("close", resolve)));
        if (admitted === undefined) below.destroy();
      }
      this.#dropIfSpent(gate);
    }
    await Promise.all(ends);
  }

  #gateOf(security: PortSecurity): Gate {
    const onSocket = (socket: Socket): void => {
      const below = socket instanceof TLSSocket ? socketBelow(socket) : socket;
      if (this.#isClosed || !gate.sockets.has(below)) return void socket.destroy();
      gate.sockets.set(below, socket);
      // The security may have changed during the handshake.
      if (this.#confirm(socket, gate)) this.#onSocket(socket);
    };
    const server = unguardedServer({ ...security, onSocket });
    const gate: Gate = { security, server, sockets: new Map() };
    this.#gates.add(gate);
    return gate;
  }

  #accept(socket: Socket): void {
    const gate = this.#gate;
    gate.sockets.set(socket, undefined);
    const client = `${socket.remoteAddress ?? ""}:${socket.remotePort ?? 0}`;
    gate.security.onConnection?.(client, "opened");
    socket.once("close", () => {
      gate.security.onConnection?.(client, "closed");
      gate.sockets.delete(socket);
      this.#dropIfSpent(gate);
    });
    gate.server.emit("connection", socket);
  }

  /** Returns whether a connection is allowed, and ends it otherwise. */
  #confirm(socket: Socket, gate: Gate): boolean {
    const { security } = this.#gate;
    const reason = faultOf(socket, gate.security, security);
    if (reason === undefined) return true;
    security.onRefusal({ from: socket.remoteAddress ?? "", reason });
    socket.destroy();
    return false;
  }

  #dropIfSpent(gate: Gate): void {
    if (gate.sockets.size > 0 || (gate === this.#gate && !this.#isClosed)) return;
    if (this.#gates.delete(gate)) gate.server.emit("close");
  }
}

/** Why a connection that `before` has admitted is not allowed `now`. */
function faultOf(socket: Socket, before: PortSecurity, now: PortSecurity): string | undefined {
  const owner = ownerOfSocket(socket);
  const takesPlain = now.tls === undefined || now.tls.onPlain !== undefined;
  // A plain connection keeps the identities of the `actAs` that it began with.
  const isStillPlain = takesPlain && (owner === undefined || now.tls === undefined);
  if (socket instanceof TLSSocket ? isStillProved(before, now) : isStillPlain)
    return unlistedFault(owner?.names ?? [], now.allow);
  return "the TLS settings of this store have changed; see `meridian store show`";
}

function isStillProved(before: PortSecurity, now: PortSecurity): boolean {
  if (now.noClientCerts === true) return before.tls === now.tls || before.actAs !== undefined;
  return before.tls === now.tls && before.noClientCerts !== true;
}
