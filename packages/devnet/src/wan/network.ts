import { connect, createServer, type Server, type Socket } from "node:net";

import { roundTripMs, type RoundTripTimes } from "@meridian/fleet/wan";
import { parseAddress } from "@meridian/input";
import { afterDelay, type TransportClock } from "@meridian/transport";

import { openCircuit, type Send } from "./circuit.ts";
import { DelayLine } from "./delay-line.ts";

/** The current state of one directed line between two regions. */
export interface LineState {
  readonly from: string;
  readonly to: string;
  /** One-way delay, including any extra delay. */
  readonly delayMs: number;
  readonly cut: boolean;
  /** Total number of bytes carried. */
  readonly bytes: number;
}

/** Maximum concurrent connections per listener. Additional connections are dropped. */
const connectionsMax = 1024;

/**
 * The emulated WAN of a local platform: one listener per calling region and remote node, and one
 * delay line per ordered pair of regions. It runs in user space and needs no privileges. The TCP
 * handshake is not delayed, but all data is.
 */
export class WanNetwork {
  readonly #clock: TransportClock;
  readonly #lines = new Map<string, DelayLine>();
  readonly #servers = new Set<Server>();
  /** Open sockets, each with the region of the circuit's caller. */
  readonly #sockets = new Map<Socket, string>();
  /** Regions that are down. Their nodes and clients cannot reach other regions. */
  readonly #dark = new Set<string>();
  #cancelTimer: (() => void) | undefined;
  #timerDueMs = Infinity;

  /** @throws {RangeError} if the table has no entry for a pair of regions. */
  constructor(
    regions: readonly string[],
    times: RoundTripTimes,
    clock: TransportClock = { nowMs: () => performance.now(), after: afterDelay },
  ) {
    this.#clock = clock;
    for (const from of regions) {
      for (const to of regions) {
        if (from === to) continue;
        const trip = roundTripMs(times, from, to);
        if (trip === undefined) throw new RangeError(`no round-trip time for ${from} and ${to}`);
        this.#lines.set(lineKey(from, to), new DelayLine(from, to, trip / 2));
      }
    }
  }

  /** Returns the current state of every line. */
  inspect(): readonly LineState[] {
    return [...this.#lines.values()].map((line) => ({
      from: line.from,
      to: line.to,
      delayMs: line.delayMs + line.extraMs,
      cut: line.cut,
      bytes: line.carriedBytes,
    }));
  }

  /**
   * Listens on `at` and proxies callers in region `from` to the node at `target` in region `to`.
   * Rejects if the port is in use.
   */
  listen(from: string, to: string, target: string, at: string): Promise<void> {
    const there = this.#sender(from, to);
    const back = this.#sender(to, from);
    const node = addressOrThrow(target);
    const own = addressOrThrow(at);
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (caller) => {
      if (this.#dark.has(from)) {
        caller.resetAndDestroy();
        return;
      }
      openCircuit(
        caller,
        () => connect({ ...node, allowHalfOpen: true }),
        { there, back },
        (socket) => this.#hold(socket, from),
      );
    });
    server.maxConnections = connectionsMax;
    this.#servers.add(server);
    return new Promise((resolve, reject) => {
      server.once("error", reject);
      server.listen(own.port, own.host, () => {
        server.off("error", reject);
        resolve();
      });
    });
  }

  /** Partitions `region` from `from`, or from all others. `oneWay` blocks only outbound traffic. */
  partition(region: string, from?: string, oneWay = false): void {
    for (const line of this.#between(region, from)) {
      if (line.from === region || !oneWay) line.cut = true;
    }
    this.#wake();
  }

  /** Simulates a region outage: resets its callers' connections and refuses new ones. */
  darken(region: string): void {
    this.#dark.add(region);
    for (const [socket, from] of this.#sockets) if (from === region) socket.resetAndDestroy();
  }

  /** Ends the outage started by `darken`. */
  lighten(region: string): void {
    this.#dark.delete(region);
  }

  /** Removes the partitions and extra delays of one region, or of all. */
  heal(region?: string): void {
    for (const line of this.#lines.values()) {
      if (region !== undefined && line.from !== region && line.to !== region) continue;
      line.cut = false;
      line.extraMs = 0;
    }
    this.#wake();
  }

  /**
   * Sets the extra one-way delay between `region` and another, or all others, in both directions.
   */
  delay(region: string, extraMs: number, to?: string): void {
    for (const line of this.#between(region, to)) line.extraMs = extraMs;
  }

  /** Closes all connections and listeners immediately. */
  close(): void {
    this.#cancelTimer?.();
    this.#timerDueMs = Infinity;
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets.keys()) socket.destroy();
  }

  #between(region: string, other: string | undefined): readonly DelayLine[] {
    return [...this.#lines.values()].filter(
      ({ from, to }) =>
        (from === region && (other === undefined || to === other)) ||
        (to === region && (other === undefined || from === other)),
    );
  }

  #hold(socket: Socket, from: string): void {
    this.#sockets.set(socket, from);
    socket.on("close", () => this.#sockets.delete(socket));
  }

  #sender(from: string, to: string): Send {
    const line = this.#lines.get(lineKey(from, to));
    if (line === undefined) throw new RangeError(`no link from ${from} to ${to}`);
    return (bytes, deliver) => {
      line.put({ bytes, deliver }, this.#clock.nowMs());
      const dueMs = line.nextDueMs();
      if (dueMs !== undefined && dueMs < this.#timerDueMs) this.#setTimer(dueMs);
    };
  }

  /** Sets the single timer that all lines share to the earliest arrival on any of them. */
  #setTimer(dueMs: number): void {
    this.#cancelTimer?.();
    this.#timerDueMs = dueMs;
    const delayMs = Math.max(0, Math.round(dueMs - this.#clock.nowMs()));
    this.#cancelTimer = this.#clock.after(delayMs, () => this.#wake());
  }

  #wake(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    // Deliveries may send more data. Suppress their timers, and set the timer once below.
    this.#timerDueMs = -Infinity;
    const nowMs = this.#clock.nowMs();
    let nextMs = Infinity;
    for (const line of this.#lines.values()) {
      line.advance(nowMs);
    }
    for (const line of this.#lines.values())
      nextMs = Math.min(nextMs, line.nextDueMs() ?? Infinity);
    this.#timerDueMs = Infinity;
    if (nextMs < Infinity) this.#setTimer(nextMs);
  }
}

function lineKey(from: string, to: string): string {
  return `${from} ${to}`;
}

function addressOrThrow(text: string): { host: string; port: number } {
  const address = parseAddress(text);
  if (address === undefined) throw new RangeError(`invalid address: ${text}`);
  return address;
}
