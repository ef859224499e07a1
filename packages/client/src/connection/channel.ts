import { type FrameHandler, type FrameStream, Liveness, type Endpoint } from "@meridian/transport";
import type {
  Encodable,
  IChangeFrame,
  IClientFrame,
  IFollowFrame,
  IMembersRequest,
  IMembersResponse,
  IServerFrame,
  IStatusResponse,
  ITopologyResponse,
} from "@meridian/wire";
import type { Runtime } from "../runtime.ts";
import { Transfers } from "./transfers.ts";

/** Options for one call. */
export interface ChannelCallOptions {
  /** Time after which the call fails, in milliseconds. */
  readonly deadlineMs?: number;
}

/** The interface to one node that the client uses. The transport's `Channel` implements it. */
export interface ClientChannel {
  /**
   * Opens a stream of frames. Never throws: a stream that cannot be opened closes with an error.
   */
  session(handler: FrameHandler<IServerFrame>): FrameStream<Encodable<IClientFrame>>;
  /** Opens a change stream. Like `session`, it never throws. */
  follow(handler: FrameHandler<IChangeFrame>): FrameStream<Encodable<IFollowFrame>>;
  /** Returns the nodes and zones known to this node. Rejects with a MeridianError. */
  topology(options?: ChannelCallOptions): Promise<ITopologyResponse>;
  /** Returns the status of the node. Rejects with a MeridianError. */
  status(options?: ChannelCallOptions): Promise<IStatusResponse>;
  /** Returns the node's leader, once that differs from `known`. Without it, `status` is polled. */
  members?(options?: ChannelCallOptions, known?: IMembersRequest): Promise<IMembersResponse>;
  /** Ends all streams and calls. */
  close(): unknown;
}

/**
 * Creates a channel to `host:port`. It connects lazily and never throws for an unreachable address.
 */
export type OpenChannel = (address: string) => ClientChannel;

/** A pooled channel and the time at which it last received data. */
export interface PooledChannel {
  readonly address: string;
  readonly channel: ClientChannel;
  /** When data last arrived, on the runtime clock, or -Infinity if none has. */
  heardAtMs: number;
  /** When the idle streams on this channel send their next heartbeats. */
  beatAtMs: number;
  readonly transfers: Transfers;
}

/** Channels by address, shared by all streams to a node. There is at most one per known node. */
export class ChannelPool {
  /** The process's view of who is alive, and who leads. */
  readonly view: Liveness;
  readonly #runtime: Runtime;
  readonly #open: OpenChannel;
  readonly #channels = new Map<string, PooledChannel>();

  /** `contactsOf` returns the members of a cluster, and the detours to it. */
  constructor(
    open: OpenChannel,
    runtime: Runtime,
    contactsOf: (cluster: string) => readonly Endpoint[],
  ) {
    this.#open = open;
    this.#runtime = runtime;
    this.view = new Liveness({
      clock: runtime,
      random: () => runtime.random(),
      tickMs: 100,
      membersOf: (cluster) => contactsOf(cluster).filter(({ role }) => role !== "detour"),
      detoursTo: (cluster) => contactsOf(cluster).filter(({ role }) => role === "detour"),
      probe: ({ address }, known, deadlineMs) =>
        this.call(address, async (channel) => {
          if (channel.members) return (await channel.members({ deadlineMs }, known)).membership;
          const { incarnation, term, leader } = await channel.status({ deadlineMs });
          return { incarnation, term, leader };
        }),
    });
  }

  /** Makes a call on the channel to an address, and records that the node has answered. */
  async call<T>(address: string, ask: (channel: ClientChannel) => Promise<T>): Promise<T> {
    const pooled = this.to(address);
    try {
      const answer = await ask(pooled.channel);
      pooled.heardAtMs = this.#runtime.nowMs();
      return answer;
    } catch (error) {
      // Discard the channel only if it is unused: open streams detect a dead connection themselves.
      if (pooled.heardAtMs === -Infinity) this.discard(pooled);
      throw error;
    }
  }

  /** Returns the channel to an address, and opens it if necessary. */
  to(address: string): PooledChannel {
    let pooled = this.#channels.get(address);
    if (pooled === undefined) {
      const channel = this.#open(address);
      pooled = { address, channel, heardAtMs: -Infinity, beatAtMs: 0, transfers: new Transfers() };
      this.#channels.set(address, pooled);
    }
    return pooled;
  }

  /** Addresses of the open channels, most recently active first. */
  addresses(): readonly string[] {
    return [...this.#channels.values()]
      .sort((a, b) => (a.heardAtMs < b.heardAtMs ? 1 : -1))
      .map((pooled) => pooled.address);
  }

  /**
   * Discards a channel whose connection has gone silent, because a new stream on it would hang as
   * well. Its other streams end now instead of after their own timeouts.
   */
  discard(pooled: PooledChannel): void {
    if (this.#channels.get(pooled.address) !== pooled) return;
    this.#channels.delete(pooled.address);
    pooled.channel.close();
  }

  /** Closes all channels. */
  close(): void {
    this.view.close();
    const all = [...this.#channels.values()];
    this.#channels.clear();
    for (const { channel } of all) channel.close();
  }
}
