import type { Configuration, NodeId, VoterGroup } from "../log/entry.ts";

/** State of an election. */
export type VoteResult = "won" | "lost" | "pending";

/**
 * Defines the quorums of one configuration. A quorum contains a majority in each of several groups
 * that together hold more than half of the total weight. A joint configuration needs both an old
 * and a new quorum. Any two quorums of one configuration intersect. Modeled on ZooKeeper's
 * QuorumHierarchical and etcd's joint configurations.
 */
export class Quorum {
  readonly #incoming: Side;
  readonly #outgoing: Side | undefined;

  constructor(configuration: Configuration) {
    this.#incoming = new Side(configuration.groups);
    const { outgoingGroups } = configuration;
    this.#outgoing = outgoingGroups.length > 0 ? new Side(outgoingGroups) : undefined;
  }

  /** Whether the voters that satisfy `test` form a quorum. Always false if there are no voters. */
  reached(test: (voter: NodeId) => boolean): boolean {
    return this.#incoming.reached(test) && (this.#outgoing?.reached(test) ?? true);
  }

  /** Highest index that a quorum has reached, where `indexOf` gives the index of each voter. */
  committedIndex(indexOf: (voter: NodeId) => number): number {
    const incoming = this.#incoming.committedIndex(indexOf);
    const outgoing = this.#outgoing;
    return outgoing === undefined ? incoming : Math.min(incoming, outgoing.committedIndex(indexOf));
  }

  /** Highest index that a majority of one voter's group has reached, or 0 for a learner. */
  siteIndex(member: NodeId, indexOf: (voter: NodeId) => number): number {
    return this.#incoming.siteIndex(member, indexOf);
  }

  /**
   * Result of the votes so far. "lost" means that the candidate cannot win even with all
   * outstanding votes.
   */
  result(votes: ReadonlyMap<NodeId, boolean>): VoteResult {
    if (this.reached((voter) => votes.get(voter) === true)) return "won";
    return this.reached((voter) => votes.get(voter) !== false) ? "pending" : "lost";
  }
}

class Side {
  readonly #groups: readonly VoterGroup[];
  readonly #weight: number;
  /** Scratch arrays, reused to avoid allocations. */
  readonly #indexes: number[] = [];
  readonly #majorities: number[] = [];

  constructor(groups: readonly VoterGroup[]) {
    this.#groups = groups;
    this.#weight = groups.reduce((sum, group) => sum + group.weight, 0);
  }

  reached(test: (voter: NodeId) => boolean): boolean {
    let won = 0;
    for (const group of this.#groups) {
      let count = 0;
      for (const voter of group.voters) if (test(voter)) count++;
      if (count * 2 > group.voters.length) won += group.weight;
    }
    return won * 2 > this.#weight;
  }

  committedIndex(indexOf: (voter: NodeId) => number): number {
    const majorities = this.#majorities;
    for (let i = 0; i < this.#groups.length; i++) {
      majorities[i] = this.#majorityIndex(this.#groups[i]!.voters, indexOf);
    }
    let best = 0;
    for (let i = 0; i < this.#groups.length; i++) {
      const index = majorities[i]!;
      if (index > best && this.#weightAt(index) * 2 > this.#weight) best = index;
    }
    return best;
  }

  siteIndex(member: NodeId, indexOf: (voter: NodeId) => number): number {
    const group = this.#groups.find(({ voters }) => voters.includes(member));
    return group === undefined ? 0 : this.#majorityIndex(group.voters, indexOf);
  }

  /** Total weight of the groups in which a majority has reached `index`. */
  #weightAt(index: number): number {
    let weight = 0;
    for (let i = 0; i < this.#groups.length; i++) {
      if (this.#majorities[i]! >= index) weight += this.#groups[i]!.weight;
    }
    return weight;
  }

  /**
   * Highest index that a majority of the group has reached. Uses insertion sort, since groups are
   * small.
   */
  #majorityIndex(voters: readonly NodeId[], indexOf: (voter: NodeId) => number): number {
    const sorted = this.#indexes;
    for (let count = 0; count < voters.length; count++) {
      const index = indexOf(voters[count]!);
      let at = count;
      for (; at > 0 && sorted[at - 1]! < index; at--) sorted[at] = sorted[at - 1]!;
      sorted[at] = index;
    }
    return sorted[voters.length >> 1] ?? 0;
  }
}
