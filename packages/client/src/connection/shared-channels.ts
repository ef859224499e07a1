import type { TopologySource } from "../routing/topology-source.ts";
import type { ChannelPool } from "./channel.ts";

/** The channels and topology shared by the clients in one process. */
export class SharedChannels {
  readonly #pool: ChannelPool;
  readonly #topology: TopologySource;
  #users = 0;

  constructor(parts: { readonly pool: ChannelPool; readonly topology: TopologySource }) {
    this.#pool = parts.pool;
    this.#topology = parts.topology;
  }

  /** Registers one more client. */
  enter(): void {
    this.#users += 1;
  }

  /**
   * Unregisters a client. After the last client leaves, the channels close once `goodbyes` has
   * settled.
   */
  async leave(goodbyes: Promise<unknown>): Promise<void> {
    this.#users -= 1;
    const isLast = this.#users === 0;
    if (isLast) this.#topology.close();
    await goodbyes;
    if (isLast) this.#pool.close();
  }
}
