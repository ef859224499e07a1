import type { OpenFollow } from "@meridian/serving";
import { type Channel, Neighbours, openChannel, type RenewedTls } from "@meridian/transport";

import { PeerTraffic } from "../observability/usage.ts";

/** The members that run in this process. */
export const neighbours: Neighbours = new Neighbours();

/** Maximum number of clients' streams on one connection. A node of format 4 accepts 1,000. */
const lineStreamsMax = 500;
/** Number of connections to one node beyond which the lone streams of a lane share theirs. */
const loneLinesMax = 64;

/** A connection for the streams of clients, and `suspicionsOf` its address when it was opened. */
interface Line {
  readonly channel: Channel;
  readonly suspicions: number;
  /** The lane of its streams. An idle connection for lone streams may go to another. */
  lane: string;
  streams: number;
}

/** A node's connections to other nodes: one for each address, shared by all streams and calls. */
export class Channels {
  readonly #channels = new Map<string, Channel>();
  readonly #lines = new Map<string, Set<Line>>();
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
  readonly lineTo = (
    address: string,
    lane = "",
    isAlone = false,
  ): { readonly channel: Channel; release(): void; isStale?(): boolean } => {
    const key = `${isAlone ? "alone" : lane} ${address}`;
    const all = this.#lines.get(key) ?? new Set();
    this.#lines.set(key, all);
    const isStale = (it: Line): boolean => it.suspicions !== this.suspicionsOf(address);
    const retire = (it: Line): void => {
      if (it.streams === 0 && isStale(it) && all.delete(it)) it.channel.close();
    };
    all.forEach(retire);
    const lines = [...all].filter((it) => !isStale(it));
    const own = lines.filter((it) => it.lane === lane || it.streams === 0);
    const fewest = Math.min(...own.map(({ streams }) => streams), lineStreamsMax - 1);
    const shared = lines.length < loneLinesMax ? 1 : fewest + 1;
    const free = own.find(({ streams }) => streams < (isAlone ? shared : lineStreamsMax));
    const suspicions = this.suspicionsOf(address);
    const line = free ?? { channel: this.#open(address), lane, streams: 0, suspicions };
    all.add(line);
    line.lane = lane;
    line.streams += 1;
    const release = (): void => {
      line.streams -= 1;
      retire(line);
    };
    return { channel: line.channel, release, isStale: () => isStale(line) };
  };

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
    for (const lines of this.#lines.values()) for (const { channel } of lines) channel.close();
  }

  #open(address: string): Channel {
    const platformId = (): string => this.platformId();
    return openChannel(address, { isFar: true, isNode: true, tls: this.#tls, platformId });
  }
}
