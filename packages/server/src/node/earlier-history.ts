import { votersOf } from "@meridian/consensus";
import { readSurvivor } from "@meridian/replica";
import { systemClock } from "@meridian/serving";
import type { Storage } from "@meridian/storage";
import { platformOf, shell } from "@meridian/tree";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import { type Connect, furthestMirror, type MirrorPosition } from "./other-clusters.ts";
import { configurationOf } from "./tier-options.ts";

/**
 * Thrown when a cluster has lost some or all of its data: other clusters' mirrors are ahead of it.
 */
class LostClusterError extends Error {
  override readonly name = "LostClusterError";
}

/** Options for `EarlierHistory`. */
export interface EarlierHistoryOptions {
  readonly config: NodeConfig;
  readonly connect: Connect;
  readonly onLost: (error: LostClusterError) => void;
  /**
   * Returns this member's applied index. Other clusters may already be following the new cluster.
   */
  readonly appliedIndex: () => number;
}

/**
 * Asks other clusters whether they have followed this one before. A cluster whose members have all
 * lost their data cannot tell that it is not new. If it bootstrapped again, its indexes would
 * restart at 1, and a cluster following it from index 5,000 would miss the next 5,000 entries.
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
    const { config, connect, onLost, appliedIndex } = this.#options;
    const mirror = await furthestMirror(config, connect);
    const isLost = mirror !== undefined && mirror.index > appliedIndex();
    this.#state = isLost ? "lost" : "none";
    if (isLost) onLost(lost(`is new, but ${clusterOf(config)} has lost its data`, mirror, config));
  }
}

/**
 * Checks that a sole voter's data is not a stale copy. There is no other leader to detect this, but
 * other regions may have mirrored more than the voter has. Call this before the member starts.
 * @throws {LostClusterError}
 */
export async function checkSoleVoter(
  config: NodeConfig,
  storage: Storage,
  connect: Connect,
): Promise<void> {
  const initial = configurationOf(config.cluster);
  const lastIndex = storage.log.lastIndex();
  const isSole = (voters: readonly string[]): boolean => voters.join() === config.node;
  if (lastIndex === 0 || !isSole(votersOf(initial))) return;
  const mirror = await furthestMirror(config, connect);
  if (mirror === undefined || mirror.index <= lastIndex) return;
  const { tree, configuration } = await readSurvivor(storage, initial, systemClock);
  const isForeign = ![mirror.platform, ""].includes(platformOf(tree));
  if (isForeign || !isSole(votersOf(configuration))) return;
  throw lost(`is an outdated copy that ends at index ${lastIndex}`, mirror, config);
}

function lost(
  what: string,
  { region, index }: MirrorPosition,
  { memberOf }: NodeConfig,
): LostClusterError {
  // A region follows every group, even if it stores none of its zones.
  const [has, source, where] =
    memberOf === undefined
      ? ["has a mirror of the cluster's data", "create one from the mirror", region]
      : [
          "has followed the group",
          "only zones with `replicate` can be saved, from a region that mirrors them",
          "REGION",
        ];
  return new LostClusterError(
    `${what}: ${region} ${has} up to index ${index}. ` +
      "Start all nodes of the cluster with an empty data directory and --restore. " +
      `If there is no backup, ${source}: ` +
      shell`\`meridian backup create --region ${where} --to DIRECTORY\``,
  );
}
