import type { Configuration, NodeId } from "../../src/index.ts";

/** The bounds of an exploration. It covers every run of a group within these bounds. */
export interface Scope {
  readonly name: string;
  /** The purpose of this scope. */
  readonly about: string;
  readonly members: readonly NodeId[];
  readonly configuration: Configuration;
  /**
   * Initial log of each member, as entry terms. The last is the member's term. Logs are empty by
   * default.
   */
  readonly start?: {
    readonly term: number;
    readonly logs: Readonly<Record<NodeId, readonly number[]>>;
  };
  /** A member that has been elected, and has reached all others, before the exploration begins. */
  readonly leader?: NodeId | undefined;
  /** Members with clients, which commit and read with the leader's site. */
  readonly subscribers?: readonly NodeId[];
  /** Members of which one may serve one linearizable read. */
  readonly readers?: readonly NodeId[];
  /** Configurations that a leader may propose, in this order, each once. */
  readonly changes: readonly Configuration[];
  /** Highest term of a campaign. */
  readonly termMax: number;
  /** Members that campaign spontaneously. Defaults to all members. */
  readonly campaigners?: readonly NodeId[];
  /**
   * Maximum number of campaigns, excluding those that a witness requests to hand over leadership.
   */
  readonly campaignsMax: number;
  /** Maximum number of commands, excluding the empty entries that new leaders append. */
  readonly commandsMax: number;
  /** Maximum number of crashes. Each loses everything but the disk. */
  readonly crashesMax: number;
  /** Maximum number of crashes that destroy the log but preserve the term and vote. */
  readonly lossesMax: number;
  /** Maximum number of heartbeat rounds. */
  readonly beatsMax: number;
  /** Whether writes take time, so that a crash loses the unfinished ones. */
  readonly slowDisks: boolean;
  /** Number of states at which the test suite stops, if the search has not ended. */
  readonly statesFew: number;
  /** Whether a message may be delivered more than once. */
  readonly repeats: boolean;
}

/** Creates a configuration from voter groups, keyed by `name:weight`, and a list of witnesses. */
export function hierarchy(
  groups: Readonly<Record<string, readonly NodeId[]>>,
  witnesses: readonly NodeId[] = [],
): Configuration {
  return {
    groups: Object.entries(groups).map(([key, voters]) => {
      const [name = "", weight = "1"] = key.split(":");
      return { name, voters, weight: Number(weight) };
    }),
    learners: [],
    witnesses,
    outgoingGroups: [],
    autoLeave: false,
  };
}

/** The joint configuration for a transition from `from` to `to`. */
export function between(from: Configuration, to: Configuration): Configuration {
  const witnesses = [...new Set([...from.witnesses, ...to.witnesses])];
  return { ...to, witnesses, outgoingGroups: from.groups, autoLeave: true };
}
