import type { PeerCounts } from "@meridian/transport";
import type { OtherClusters } from "../clusters/other-clusters.ts";
import type { ServingNode } from "../serving-node.ts";
import type { Timings } from "../timings.ts";
import type { TopologyNode } from "../topology.ts";

type Shared =
  | "place"
  | "tree"
  | "leader"
  | "vouches"
  | "barrier"
  | "reach"
  | "leases"
  | "touch"
  | "serving"
  | "ageMs";

/** A port's read-only view of its node and cluster. Writes go through the pipeline. */
export interface ClusterView extends Pick<ServingNode, Shared> {
  /** Whether the node holds its cluster's state and has a known leader. */
  readonly ready: boolean;
  /** Whether the node participates in its cluster and holds its state. A leader is not required. */
  readonly isReadable: boolean;
  /** See `ServingNode`. */
  readonly isWithheld?: boolean;
  readonly topology: readonly TopologyNode[];
  readonly others: OtherClusters;
  /** Whether the data comes directly from 0.1.0, whose doors show only this log's revisions. */
  hasCountedRevisions?(): boolean;
  /** Why the cluster rejects writes that add data; undefined if it accepts them. */
  readonly growthRefusal: string | undefined;
  /** The platform id; "" while it is unknown. */
  readonly platform: string;
  readonly term: number;
  /** Bytes of data that the node's memory still has room for; Infinity until that is measured. */
  readonly memoryRoomBytes: number;
  /** Durations of the log's writes to disk. */
  readonly syncs: Timings;
  /** The traffic with each other member, since the first call that listed it. */
  peers(): ReadonlyMap<string, PeerCounts & { readonly roundTrips: Timings }>;
  /** Index of the last entry in this node's log. */
  readonly lastIndex: number;
  /** Number of frames that have come from other members. It grows during an election too. */
  peerFrameCount(): number;
  /** See `ServingNode.isOvertaken`. */
  readonly isOvertaken?: boolean;
  /** The non-voting members. */
  readonly learners: readonly string[];
  /** Members that were removed. The same array is returned until the configuration changes. */
  readonly departed: readonly string[];
  /**
   * Reports this node's session activity to the leader, then asks how long a session has been idle.
   * `done` receives undefined if the deadline passes.
   */
  askSilence(session: number, deadlineAtMs: number, done: (ms: number | undefined) => void): void;
  /**
   * Starts a leadership transfer to a member, if this node is the leader. Returns whether it
   * started.
   */
  transferLeadership(to: string): boolean;
  /** Calls `listener` whenever the node may have applied entries or changed its role. */
  onTurnEnd(listener: () => void, until?: AbortSignal): void;
}
