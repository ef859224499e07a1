import type { Server, Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { trustPartialChains } from "../credentials/partial-chains.ts";
import type { ServerLimits } from "../../limits.ts";
import { inTurnOf } from "../../ports/guarded-port.ts";
import { socketBelow, takeListeners } from "../internals.ts";
import type { Explainer } from "./explainer.ts";
import type { OnRefusal } from "./refusal.ts";

/** The first byte of every TLS connection: a handshake record. */
const tlsHandshake = 0x16;
/** The first bytes of every HTTP/2 connection. */
const http2Preface = "PRI * HTTP/2.0";
/** A handshake's signatures take about as long as a request of this size. */
const handshakeCost = 64 * 1024;

type HandshakeLimits = Pick<ServerLimits, "handshakesMax" | "handshakeMs">;

const plainReason =
  "the caller used plain text, but this port requires TLS; enable TLS in the client " +
  "and configure it with the platform's CA certificate and a client certificate";

/** The handlers for connections that do not use TLS, or whose handshake fails. */
interface TlsPortEvents {
  readonly onRefusal: OnRefusal;
  readonly explainer: Explainer;
  /** Takes over plaintext connections. If undefined, they are refused. */
  readonly onPlain?: ((socket: Socket, from: string) => void) | undefined;
}

/**
 * Monitors the handshakes on a TLS port: limits their number and duration, explains to plaintext
 * HTTP/2 callers why they are rejected, and reports failed handshakes.
 */
export class TlsPort {
  readonly #limits: HandshakeLimits;
  readonly #onRefusal: OnRefusal;
  /** Connections that are still in their handshake, oldest first. */
  readonly #unfinished = new Set<Socket>();
  /** Connections that this port closed, for a reason that has already been reported. */
  readonly #cut = new WeakSet<Socket>();
  readonly #explainer: Explainer;
  readonly #onPlain: TlsPortEvents["onPlain"];

  constructor(
    server: Server,
    limits: HandshakeLimits,
    { onRefusal, explainer, onPlain }: TlsPortEvents,
  ) {
    this.#onPlain = onPlain;
    this.#limits = limits;
    this.#onRefusal = onRefusal;
    this.#explainer = explainer;
    trustPartialChains(server);
    const accept = takeListeners(server, "connection");
    server.on("connection", (socket: Socket) => this.#begin(socket, () => accept([socket])));
    server.on("secureConnection", (socket: TLSSocket) => {
      this.#unfinished.delete(socketBelow(socket));
    });
    server.on("tlsClientError", (error: NodeJS.ErrnoException, socket: TLSSocket) => {
      const below = socketBelow(socket);
      if (this.#cut.has(below)) return;
      onRefusal({ from: below.remoteAddress ?? "", reason: handshakeFault(error) });
    });
  }

  #begin(socket: Socket, accept: () => void): void {
    const { remoteAddress: from = "" } = socket;
    const unfinished = this.#unfinished;
    const cut = (late: Socket, reason: string): void => {
      if (!unfinished.delete(late)) return;
      this.#cut.add(late);
      this.#onRefusal({ from: late.remoteAddress ?? "", reason });
      late.destroy();
    };
    unfinished.add(socket);
    // In a flood, the newest handshake is the most likely to succeed, because a legitimate one
    // takes only a few round trips.
    const [oldest = socket] = unfinished;
    if (unfinished.size > this.#limits.handshakesMax) cut(oldest, "too many TLS handshakes");
    const late = (): void => cut(socket, "the TLS handshake timed out");
    const timer = setTimeout(late, this.#limits.handshakeMs);
    timer.unref();
    socket.once("close", () => {
      clearTimeout(timer);
      unfinished.delete(socket);
    });
    const ignore = (): void => undefined;
    socket.on("error", ignore);
    const look = (): void => {
      const first = socket.read() as Buffer | null;
      if (first === null) return;
      socket.off("readable", look);
      socket.unshift(first);
      if (first[0] === tlsHandshake) return inTurnOf(socket, handshakeCost, accept);
      unfinished.delete(socket);
      if (this.#onPlain !== undefined) {
        clearTimeout(timer);
        return this.#onPlain(socket, from);
      }
      this.#onRefusal({ from, reason: plainReason });
      // A client of another protocol, such as ZooKeeper's, would parse HTTP/2 frames as its own.
      if (http2Preface.startsWith(first.toString("latin1", 0, http2Preface.length)))
        this.#explainer.explain(socket, plainReason);
      else socket.destroy();
    };
    socket.on("readable", look);
  }
}

function handshakeFault({ code = "", message }: NodeJS.ErrnoException): string {
  if (code === "ECONNRESET") {
    return "the caller aborted the TLS handshake; check that it trusts this node's certificate";
  }
  // Example: `…:error:0A000418:SSL routines:ssl3_read_bytes:tlsv1 alert unknown ca:…`
  const words = message.split(":").find((part) => part.includes(" ") && part !== "SSL routines");
  return `the TLS handshake failed: ${words ?? code}`;
}
