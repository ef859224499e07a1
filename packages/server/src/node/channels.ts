import type { OpenFollow, OperationChannel } from "@meridian/serving";
import { type Channel, Neighbours, openChannel, type RenewedTls } from "@meridian/transport";

import { PeerTraffic } from "../observability/usage.ts";

/** The members that run in this process. */
export const neighbours: Neighbours = new Neighbours();

/** A node's connections to other nodes: one for each address, shared by all streams and calls. */
export class Channels {
  readonly #channels = new Map<string, Channel>();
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

  readonly operate = (address: string): OperationChannel => {
    const options = (deadlineMs: number | undefined) =>
      deadlineMs === undefined ? {} : { deadlineMs };
    return {
      execute: (request, { deadlineMs } = {}) =>
        this.to(address).execute(request, options(deadlineMs)),
    };
  };

  readonly to = (address: string): Channel => {
    const known = this.#channels.get(address);
    const platformId = (): string => this.platformId();
    const options = { isFar: true, isNode: true, tls: this.#tls, platformId };
    const channel = known ?? openChannel(address, options);
    this.#channels.set(address, channel);
    return channel;
  };

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
  }
}
