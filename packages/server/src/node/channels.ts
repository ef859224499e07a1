import type { OpenFollow } from "@meridian/serving";
import { type Channel, Neighbours, openChannel, type RenewedTls } from "@meridian/transport";

import { PeerTraffic } from "../observability/usage.ts";

/** The members that run in this process. */
export const neighbours: Neighbours = new Neighbours();

/** Maximum number of clients' streams on one connection. A node of format 4 accepts 1,000. */
const lineStreamsMax = 500;
/** Number of connections to one node beyond which the streams of the lane "alone" share them. */
const loneLinesMax = 64;

/** A node's connections to other nodes: one for each address, shared by all streams and calls. */
export class Channels {
  readonly #channels = new Map<string, Channel>();
  readonly #lines = new Map<string, { readonly channel: Channel; streams: number }[]>();
  /** The transport for messages to members of the node's own cluster. */
  readonly traffic: PeerTraffic = new PeerTraffic();
  /** Returns the node's platform id, or "". Nodes of another platform reject these channels. */
  platformId: () => string = () => "";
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
   * different lanes never share a connection, and those of the lane "alone" only if many.
   */
  readonly lineTo = (
    address: string,
    lane = "",
  ): { readonly channel: Channel; release(): void } => {
    const lines = this.#lines.get(`${lane} ${address}`) ?? [];
    this.#lines.set(`${lane} ${address}`, lines);
    const fewest = Math.min(...lines.map(({ streams }) => streams), lineStreamsMax - 1);
    const shared = lines.length < loneLinesMax ? 1 : fewest + 1;
    let line = lines.find(({ streams }) => streams < (lane === "alone" ? shared : lineStreamsMax));
    if (line === undefined) lines.push((line = { channel: this.#open(address), streams: 0 }));
    const taken = line;
    taken.streams += 1;
    return { channel: taken.channel, release: () => void (taken.streams -= 1) };
  };

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
    for (const { channel } of [...this.#lines.values()].flat()) channel.close();
  }

  #open(address: string): Channel {
    const platformId = (): string => this.platformId();
    return openChannel(address, { isFar: true, isNode: true, tls: this.#tls, platformId });
  }
}
