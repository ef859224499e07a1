import type { TopologySource } from "../routing/topology-source.ts";
import type { ChannelPool } from "./channel.ts";
import type { ZoneAnnouncements } from "./zone-announcements.ts";

/** The channels and topology shared by the clients in one process. */
export class SharedChannels {
  readonly #pool: ChannelPool;
  readonly #topology: TopologySource;
  readonly #announcements: ZoneAnnouncements;
  #users = 0;
  /** Number of clients that have left, but are still ending their sessions. */
  #leaving = 0;

  constructor(parts: {
    readonly pool: ChannelPool;
    readonly topology: TopologySource;
    readonly announcements: ZoneAnnouncements;
  }) {
    this.#pool = parts.pool;
    this.#topology = parts.topology;
    this.#announcements = parts.announcements;
  }

  /** Registers one more client. */
  enter(): void {
    this.#users += 1;
  }

  /**
   * Unregisters a client. After the last client leaves, the channels close once the `goodbyes` of
   * all clients have settled.
   */
  async leave<T>(goodbyes: Promise<T>): Promise<T> {
    this.#users -= 1;
    this.#leaving += 1;
    if (this.#users === 0) {
      this.#announcements.close();
      this.#topology.close();
    }
    const outcome = await goodbyes;
    this.#leaving -= 1;
    if (this.#users === 0 && this.#leaving === 0) this.#pool.close();
    return outcome;
  }
}
