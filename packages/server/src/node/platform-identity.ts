import { randomUUID } from "node:crypto";

import type { GroupMember } from "@meridian/replica";
import { globalCluster, identityPath } from "@meridian/tree";

import type { NodeConfig } from "../config/node-config.ts";
import { type Connect, statusOfOtherClusters } from "./other-clusters.ts";

/**
 * Assigns a platform its identity exactly once, on the leader of the cluster that owns the tables.
 * The leader first queries all other clusters, because they may already know the identity: a global
 * tier may be added to a running region, or restored from a backup that lacks the identity.
 */
export class PlatformIdentity {
  readonly #member: GroupMember;
  readonly #config: NodeConfig;
  readonly #connect: Connect;
  /** For each other cluster, the index that its leader must have applied. */
  readonly #awaited = new Map<string, number>();
  /** Clusters that are known to have no identity. */
  readonly #without = new Set<string>();
  #proposedInTerm = 0;
  #isAsking = false;

  constructor(member: GroupMember, config: NodeConfig, connect: Connect) {
    this.#member = member;
    this.#config = config;
    this.#connect = connect;
  }

  /** Starts periodic checks, which continue for as long as the member runs. */
  watch(): void {
    const member = this.#member;
    let wasFounded = false;
    member.replica.listen({
      onSweep: () => this.#look(),
      onStanding: () => {
        if (wasFounded || member.tree.cluster === "") return;
        wasFounded = true;
        this.#look();
      },
    });
  }

  #look(): void {
    const { replica, tree, place } = this.#member;
    if (!replica.isSettled || this.#isAsking || this.#proposedInTerm === replica.soft.term) return;
    if (tree.cluster === "" || tree.get(identityPath) !== undefined) return;
    if (tree.ownership(identityPath).cluster !== place.cluster) return;
    // A region hands its tables over to a global tier, which must not generate a second identity.
    if (place.cluster !== globalCluster && this.#config.global.length > 0) return;
    this.#isAsking = true;
    void this.#find().then((identity) => {
      this.#isAsking = false;
      if (identity !== undefined) this.#propose(identity);
    });
  }

  /**
   * Returns the identity known to any cluster, or else a new one. Returns undefined until all
   * clusters have responded.
   */
  async #find(): Promise<string | undefined> {
    if (this.#member.platform !== "") return this.#member.platform;
    const clusters = await statusOfOtherClusters(this.#config, this.#connect);
    for (const [cluster, statuses] of clusters) {
      const known = statuses.find(({ platform }) => platform !== "");
      if (known !== undefined) return known.platform;
      const leader = statuses.find(({ state }) => state === "leader");
      if (leader === undefined) continue;
      const awaited = this.#awaited.get(cluster) ?? leader.lastIndex;
      this.#awaited.set(cluster, awaited);
      if (leader.appliedIndex >= awaited) this.#without.add(cluster);
    }
    return this.#without.size === clusters.size ? randomUUID() : undefined;
  }

  #propose(identity: string): void {
    const { replica, clock } = this.#member;
    const node = { path: identityPath, data: Buffer.from(identity), ttlMs: 0, parents: true };
    const index = replica.propose({
      session: 0,
      sequence: 0,
      acknowledged: 0,
      timeMs: Math.floor(clock.wallMs()),
      identities: ["super:node"],
      operation: { kind: "create", mode: "persistent", ...node },
    });
    if (index !== undefined) this.#proposedInTerm = replica.soft.term;
  }
}
