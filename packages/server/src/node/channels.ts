import type { OpenFollow } from "@meridian/serving";
import { type Channel, Neighbours, openChannel, type RenewedTls } from "@meridian/transport";

import { PeerTraffic } from "../observability/usage.ts";

/** The members that run in this process. */
export const neighbours: Neighbours = new Neighbours();

/** Maximum number of clients' streams on one connection. */
const streamsMax = 500;
/** Number of connections to one node beyond which the lone streams of a lane share theirs. */
const loneConnectionsMax = 64;

/** A connection for the streams of clients, and `suspicionsOf` its address when it was opened. */
interface Connection {
  readonly channel: Channel;
  readonly suspicions: number;
  /** The lane of its streams. An idle connection for lone streams may go to another. */
  lane: string;
  streams: number;
}

/** A node's connections to other nodes: one for each address, shared by all streams and calls. */
export class Channels {
  readonly #channels = new Map<string, Channel>();
  readonly #connections = new Map<string, Set<Connection>>();
  /** The transport for messages to members of the node's own cluster. */
  readonly traffic: PeerTraffic = new PeerTraffic();
  /** Returns the node's platform id, or "". Nodes of another platform reject these channels. */
  platformId: () => string = () => "";
  /** See `Liveness.suspicionsOf`. */
  suspicionsOf: (address: string) => number = () => 0;
  readonly #tls: RenewedTls | undefined;

  constructor(tls: RenewedTls | undefined) {
    this.#tls = tls;
  }

  readonly follow = (address: string): OpenFollow => {
    return (handler) => this.to(address).follow(handler);
  };

  readonly to = (address: string): Channel => {
    const channel = this.#channels.get(address) ?? this.#open(address);
    this.#channels.set(address, channel);
    return channel;
  };

  /**
   * Takes room for one stream on a connection that carries only the traffic of clients. Streams of
   * different lanes never share a connection, and those with `isAlone` only if they are many.
   *
   * A connection takes no new stream once its node has been suspected. After a cut, TCP may wait
   * for many seconds, or the node may have dropped it, and a write on it would have no known fate.
   */
  readonly connectionTo = (
    address: string,
    lane = "",
    isAlone = false,
  ): { readonly channel: Channel; release(): void; isStale?(): boolean } => {
    const key = `${isAlone ? "alone" : lane} ${address}`;
    const all = this.#connections.get(key) ?? new Set();
    this.#connections.set(key, all);
    const isStale = (it: Connection): boolean => it.suspicions !== this.suspicionsOf(address);
    const retire = (it: Connection): void => {
      if (it.streams === 0 && isStale(it) && all.delete(it)) it.channel.close();
    };
    all.forEach(retire);
    const connections = [...all].filter((it) => !isStale(it));
    const own = connections.filter((it) => it.lane === lane || it.streams === 0);
    const fewest = Math.min(...own.map(({ streams }) => streams), streamsMax - 1);
    const shared = connections.length < loneConnectionsMax ? 1 : fewest + 1;
    const free = own.find(({ streams }) => streams < (isAlone ? shared : streamsMax));
    const suspicions = this.suspicionsOf(address);
    const connection = free ?? { channel: this.#open(address), lane, streams: 0, suspicions };
    all.add(connection);
    connection.lane = lane;
    connection.streams += 1;
    const release = (): void => {
      connection.streams -= 1;
      retire(connection);
    };
    return { channel: connection.channel, release, isStale: () => isStale(connection) };
  };

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
    for (const connections of this.#connections.values())
      for (const { channel } of connections) channel.close();
  }

  #open(address: string): Channel {
    const platformId = (): string => this.platformId();
    return openChannel(address, { isFar: true, isNode: true, tls: this.#tls, platformId });
  }
}
