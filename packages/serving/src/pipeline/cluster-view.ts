import type { Lacking } from "@meridian/tree";
import type { ServingNode } from "../serving-node.ts";
import type { TopologyNode } from "../topology.ts";

type Shared = "place" | "tree" | "leader" | "vouches" | "barrier" | "reach" | "touch" | "serving";

/** What a port may know of its node and the node's cluster. Its writes go through the pipeline. */
export interface ClusterView extends Pick<ServingNode, Shared> {
  /** The cluster is founded and has a leader. */
  readonly ready: boolean;
  readonly topology: readonly TopologyNode[];
  /** What some member may be unable to read in the log. */
  readonly lacking: Lacking;
  /** Why the cluster takes no writes that add data; undefined if it does. */
  readonly growthRefusal: string | undefined;
  /** Identity of the platform; "" while it is unknown. */
  readonly platform: string;
  readonly term: number;
  /** Index of the last entry in this node's log. */
  readonly lastIndex: number;
  /** Members without a vote. */
  readonly learners: readonly string[];
  /**
   * Asks the leader for the time since the last sign of life of a session, after telling it of
   * this node's. `done` gets undefined at the deadline.
   */
  askSilence(session: number, deadlineAtMs: number, done: (ms: number | undefined) => void): void;
  /** On the leader: begins to hand leadership to a member. Returns whether that has begun. */
  transferLeadership(to: string): boolean;
  /** Calls `listener` whenever the node may have applied entries or changed its role. */
  onTurnEnd(listener: () => void): void;
}
