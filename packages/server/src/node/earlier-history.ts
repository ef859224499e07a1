import type { Channel } from "@meridian/transport";
import { globalCluster } from "@meridian/tree";

import type { NodeConfig } from "../config/node-config.ts";
import { tierOf } from "../config/role.ts";
import type { Member } from "../config/settings.ts";

/** A cluster lost its data: it is starting empty, but other clusters mirror its old history. */
export class LostClusterError extends Error {
  override readonly name = "LostClusterError";
}

/** Options for `EarlierHistory`. */
export interface EarlierHistoryOptions {
  readonly config: NodeConfig;
  /** Returns a connection to `host:port`. The provider of this function owns the connection. */
  readonly connect: (address: string) => Pick<Channel, "status">;
  readonly onLost: (error: LostClusterError) => void;
  /** This member's applied index. Other clusters may already be following the new cluster. */
  readonly appliedIndex: () => number;
}

const deadlineMs = 1_000;

/**
 * Asks other clusters whether they have followed this one before. A cluster whose members have all
 * lost their data looks new from within. If it bootstrapped again, its indexes would restart at 1,
 * and a cluster following it from index 5,000 would miss the next 5,000 entries.
 *
 * Unreachable clusters do not block a platform's first start.
 */
export class EarlierHistory {
  readonly #options: EarlierHistoryOptions;
  #state: "unasked" | "asking" | "none" | "lost" = "unasked";

  constructor(options: EarlierHistoryOptions) {
    this.#options = options;
  }

  /** Whether the cluster may bootstrap. The first access starts the check; poll while false. */
  get isNone(): boolean {
    if (this.#state === "unasked") {
      this.#state = "asking";
      void this.#ask();
    }
    return this.#state === "none";
  }

  async #ask(): Promise<void> {
    const { config, onLost, appliedIndex } = this.#options;
    const { region, role } = config;
    const own = tierOf(role) === "global" ? globalCluster : region;
    const others = Object.entries(config.regions).filter(([name]) => name !== own);
    const known = await Promise.all(
      others.map(async ([name, members]) => ({ name, index: await this.#knownTo(members, own) })),
    );
    const last = known.toSorted((a, b) => b.index - a.index)[0];
    const isLost = last !== undefined && last.index > appliedIndex();
    this.#state = isLost ? "lost" : "none";
    if (!isLost) return;
    const { name, index } = last;
    onLost(
      new LostClusterError(
        `${own} has lost its data: ${name} has a copy of it up to index ${index}. ` +
          "Start all its nodes with --restore and a backup. Without one, make it from the copy: " +
          `\`meridian backup create --region ${name} --to DIRECTORY\``,
      ),
    );
  }

  /** Index up to which a region follows a cluster; 0 if it does not, or does not answer. */
  async #knownTo(members: readonly Member[], cluster: string): Promise<number> {
    const { config, connect } = this.#options;
    for (const { address, addressFrom } of members) {
      try {
        const member = connect(addressFrom[config.region] ?? address);
        const { mirrors } = await member.status({ deadlineMs });
        return mirrors.find(({ origin }) => origin === cluster)?.index ?? 0;
      } catch {
        // The next member may answer.
      }
    }
    return 0;
  }
}
