import { MeridianError, parseDetour } from "@meridian/wire";
import { withoutConnection } from "../calls/unsent-calls.ts";
import type { Channel } from "../channel.ts";
import type { TransportClock } from "../clock.ts";
import { ConnectedChannel } from "../connected-channel.ts";
import { DetourConnector } from "../detours/detour-connector.ts";
import { SERVER_LIMITS } from "../limits.ts";
import type { PeerTransport } from "../peers/peer.ts";
import type { PeerLimits, PeerLinkOptions } from "../peers/peer-link.ts";
import { LinkedPeerTransport, PEER_LIMITS } from "../peers/peer-transport.ts";
import type { Services } from "../service.ts";
import { MemoryChannelConnector } from "./channel-connector.ts";
import { Connection } from "./connection.ts";
import { MemoryPeerConnector } from "./peer-connector.ts";
import { Link, type LinkState } from "./pipe.ts";
import { MemoryServer } from "./server.ts";
import { type Dial, noServerHint, type Opening } from "./opening.ts";

/** Settings for an in-process network. The same clock and random numbers reproduce the same run. */
export interface MemoryNetworkOptions {
  readonly clock: TransportClock;
  /** Returns random numbers in [0, 1), which add jitter to peers' reconnect delays. */
  readonly random: () => number;
  /**
   * Time after which streams over a cut link fail, as with a keepalive timeout. Defaults to 4 s.
   */
  readonly detectMs?: number;
}

/** Options for a group member on an in-process network. */
export interface MemoryPeerOptions extends Pick<
  PeerLinkOptions,
  "identity" | "birthOf" | "platform" | "onPeerDown" | "onDismissed" | "onSuperseded" | "onFailure"
> {
  /** Address of this member. */
  readonly address: string;
  /** Returns the address of a node, or undefined if it is currently unknown. */
  resolve(node: string): string | undefined;
  readonly limits?: Partial<PeerLimits>;
}

/** A handle to a running server. See `MemoryNetwork.serve`. */
export interface MemoryServing {
  readonly address: string;
  /** Refuses new streams and breaks the open ones immediately. */
  close(): void;
}

/** Total traffic sent over a link. */
export interface LinkTraffic {
  readonly from: string;
  readonly to: string;
  /** Number of stream frames, plus the requests and responses of unary calls. */
  readonly messages: number;
  readonly bytes: number;
}

/**
 * An in-process network, for transports without sockets. It has the same limits, encoding, ordering
 * and stream termination as a real network, over links with configurable delays and cuts. Each link
 * is unidirectional and has its own state. As with TCP, messages sent over a cut link are held:
 * they arrive once the link heals, unless the stream has broken by then.
 */
export class MemoryNetwork {
  readonly #clock: TransportClock;
  readonly #random: () => number;
  readonly #detectMs: number;
  readonly #servers = new Map<string, MemoryServer>();
  readonly #links = new Map<string, Link>();
  /** Open connections with the links that they use. */
  readonly #connections = new Map<Connection, readonly [Link, Link]>();

  constructor(options: MemoryNetworkOptions) {
    this.#clock = options.clock;
    this.#random = options.random;
    this.#detectMs = options.detectMs ?? 4000;
  }

  /** Starts a server at `address`. */
  serve(address: string, services: Services): MemoryServing {
    if (this.#servers.has(address)) throw new RangeError(`${address} is already in use`);
    const server = new MemoryServer(services, this.#clock);
    this.#servers.set(address, server);
    return {
      address,
      close: () => {
        if (this.#servers.get(address) !== server) return;
        this.#servers.delete(address);
        server.close();
      },
    };
  }

  /** Opens a channel from one address to another, or to a detour. The server may start later. */
  openChannel(from: string, to: string): Channel {
    const { via, cluster } = parseDetour(to);
    const dial: Dial = (opening) => this.#connect(from, via, opening);
    const connector = new MemoryChannelConnector(dial, this.#clock);
    const way = cluster === undefined ? connector : new DetourConnector(connector, cluster);
    return new ConnectedChannel(to, way, SERVER_LIMITS.messageBytesMax);
  }

  createPeerTransport(options: MemoryPeerOptions): PeerTransport {
    const dialTo = (node: string): Dial | undefined => {
      const to = options.resolve(node);
      if (to === undefined) return undefined;
      return (opening) => this.#connect(options.address, to, opening);
    };
    const connector = new MemoryPeerConnector(dialTo, this.#clock);
    return new LinkedPeerTransport({
      ...options,
      limits: { ...PEER_LIMITS, ...options.limits },
      connector,
      clock: this.#clock,
      random: this.#random,
    });
  }

  /** Changes the given settings of the link from one address to another. */
  setLink(from: string, to: string, change: Partial<LinkState>): void {
    const link = this.#link(from, to);
    const wasCut = link.state.cut;
    link.set(change);
    if (link.state.cut && !wasCut) this.#watch(link);
  }

  /** Traffic sent over each link so far, including lost messages. */
  *traffic(): Generator<LinkTraffic> {
    for (const [key, { messages, bytes }] of this.#links) {
      const [from, to] = JSON.parse(key) as readonly [string, string];
      yield { from, to, messages, bytes };
    }
  }

  #link(from: string, to: string): Link {
    const key = JSON.stringify([from, to]);
    let link = this.#links.get(key);
    if (link === undefined) {
      link = new Link();
      this.#links.set(key, link);
    }
    return link;
  }

  /** Breaks the connections over a link if the link remains cut. */
  #watch(link: Link): void {
    const { cuts } = link;
    this.#clock.after(this.#detectMs, () => {
      if (!link.state.cut || link.cuts !== cuts) return;
      for (const [connection, links] of this.#connections) {
        if (links.includes(link)) connection.break(unheard);
      }
    });
  }

  #connect(from: string, to: string, opening: Opening): Connection {
    const links = [this.#link(from, to), this.#link(to, from)] as const;
    const connection = new Connection(this.#clock, ...links, () => {
      this.#connections.delete(connection);
    });
    this.#connections.set(connection, links);
    let hasArrived = false;
    if (links.some((link) => link.state.cut)) this.#expire(connection, links, () => hasArrived);
    connection.client.signal(() => {
      hasArrived = true;
      const server = this.#servers.get(to);
      if (server !== undefined) server.accept(connection.server, opening, from);
      else connection.server.abort(noServerAt(to));
    });
    return connection;
  }

  /**
   * Breaks a new connection over a cut link after the connection timeout. If only the return link
   * is cut, the server has received the data, and the error must not claim otherwise.
   */
  #expire(connection: Connection, links: readonly Link[], hasArrived: () => boolean): void {
    this.#clock.after(this.#detectMs, () => {
      if (!links.some((link) => link.state.cut)) return;
      if (hasArrived()) connection.break(unheard);
      else connection.break(`${withoutConnection}: timed out`, { isUnsent: true });
    });
  }
}

/** The error message for a connection that went silent. Data sent on it may have arrived. */
const unheard = "the keep-alive timed out";

function noServerAt(address: string): MeridianError {
  const options = { hint: noServerHint, isUnsent: true };
  return new MeridianError("REGION_UNAVAILABLE", `no server at ${address}`, options);
}
