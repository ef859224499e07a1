import type { Server, Socket } from "node:net";
import { machineClock } from "../clock.ts";
import { type AdmissionControl, admitAll, type Flow } from "../flow.ts";
import { socketBelow } from "../grpc/internals.ts";
import { ConnectionAccount, type PortRules, type Seat } from "./connection-account.ts";
import { openFiles, openFilesMax } from "./open-files.ts";
import { keepAlive } from "./tcp-keepalive.ts";

/** The account of this process. Its nodes share one table of descriptors, and so one account. */
export const connectionAccount: ConnectionAccount = new ConnectionAccount(
  { max: openFilesMax, open: openFiles },
  machineClock,
);

/** The rules of a port that serves metrics, probes or a page. */
export const httpPortRules: PortRules = { clientsMax: 256, takesGuests: true };

/** A property and no WeakMap, because an HTTP/2 session exposes only a proxy of its socket. */
const seatKey = Symbol("seat");
const flowKey = Symbol("flow");
type SeatedSocket = Socket & { [seatKey]?: Seat; [flowKey]?: Flow };

/**
 * Enters a server's connections in the process's account, and turns on TCP keepalive for them.
 * The listeners that the server has at this point never see a refused connection. A connection is
 * charged to its host, because it has proved no identity yet.
 */
export function guardPort(
  server: Server,
  rules: PortRules,
  admission: AdmissionControl = admitAll,
): void {
  const port = { ...rules };
  const listeners = server.listeners("connection") as ((socket: Socket) => void)[];
  server.removeAllListeners("connection");
  server.on("connection", (socket: SeatedSocket) => {
    const address = `${socket.remoteAddress ?? ""}:${socket.remotePort ?? 0}`;
    // A TLS port passes its plaintext connections on to a second server.
    const flow = (socket[flowKey] ??= admission.flow({ address, identities: [] }));
    const seat = socket[seatKey] ?? connectionAccount.admit(port, flow, () => socket.destroy());
    if (seat === undefined) return;
    socket[seatKey] = seat;
    keepAlive(socket).once("close", () => seat.leave());
    for (const listener of listeners) listener.call(server, socket);
  });
}

/** The account's entry for a TCP socket, or undefined if no guarded port accepted the socket. */
export function seatOf(socket: Socket): Seat | undefined {
  return (socket as SeatedSocket)[seatKey];
}

/** Runs work for a socket in its store's turn, unless it has closed by then. */
export function inTurnOf(socket: Socket, cost: number, work: () => void): void {
  const flow = (socketBelow(socket) as SeatedSocket)[flowKey];
  if (flow === undefined) return work();
  flow.run(cost, () => socket.destroyed || work());
}

/** Charges a page to its caller until the connection closes. The ledger may close it for room. */
export function chargeOutput(socket: Socket, bytes: number): void {
  const flow = (socketBelow(socket) as SeatedSocket)[flowKey];
  if (flow === undefined || socket.destroyed) return;
  const holding = flow.hold("output", () => socket.destroy());
  socket.once("close", () => holding.release());
  holding.set(bytes);
}
