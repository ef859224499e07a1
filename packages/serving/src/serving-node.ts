import type { Position, Tree } from "@meridian/tree";
import type { Encodable, IBackendAge, IRequest, IResponse, IWriteTicket } from "@meridian/wire";
import type { Lacking } from "./abilities.ts";
import type { OtherClusters } from "./clusters/other-clusters.ts";
import type { TracedChange } from "./traces/traces.ts";
import type { TableWriting } from "./writes/table-write.ts";
import type { OfferedWrite } from "./writes/offered-write.ts";
import type { TopologyNode } from "./topology.ts";
import type { ReadLeases } from "./settlement/read-leases.ts";
import type { Fate } from "./clusters/write-tickets.ts";

/** Identifies a node, its region and its cluster. */
export interface Place {
  readonly node: string;
  readonly region: string;
  /** The kind of the node's cluster. Every group is of the global tier's kind. */
  readonly tier: "global" | "regional" | "edge";
  /** Cluster that the node belongs to. For an edge, the cluster that it follows. */
  readonly cluster: string;
}

/** The last position at which two incarnations of a cluster are known to be identical. */
export interface ForkPoint {
  /** The abandoned incarnation. */
  readonly incarnation: number;
  /** Entries up to this index survived the last fork of the history; 0 if unknown. */
  readonly index: number;
}

/** Handles requests to move a zone or change a region. See `PlatformWork`. */
interface PlatformWorker {
  answer(
    request: IRequest,
    caller: { readonly identities: readonly string[]; readonly address: string },
    deadlineAtMs: number,
  ): Promise<Encodable<IResponse>>;
}

/** The node as its client-facing services see it: a group member or an edge. */
export interface ServingNode {
  readonly place: Place;
  /** Incarnation of the node's cluster. */
  readonly incarnation: number;
  /**
   * Where this incarnation forked from the previous one; undefined for the first incarnation, or
   * while unknown.
   */
  readonly forkPoint?: ForkPoint | undefined;
  /** Whether the tree, which a forced promotion sets back to a snapshot, has yet to catch up. */
  readonly isBeforeFork?: boolean;
  /** The current tree. Installing a snapshot replaces it. */
  readonly tree: Tree;
  /** The leader of the cluster, if known; undefined on an edge. */
  readonly leader: string | undefined;
  /**
   * False while the node is not admitted to its group, or has lost its data and found no leader to
   * restore it from. It cannot serve clients in that state.
   */
  readonly takesPart: boolean;
  /** Whether the node serves nothing, because its data differs from that of other members. */
  readonly isWithheld?: boolean;
  /** Whether the node has values on its disk, and no other voter from which it could be rebuilt. */
  readonly hasSoleValues?: boolean;
  /**
   * False until the tree first catches up with its cluster; until then, the node cannot serve local
   * reads. It stays true if the node is partitioned later. Defaults to true.
   */
  readonly holdsState?: boolean;
  /**
   * False if the leader has been silent for too long. Clients with a session should then use
   * another node.
   */
  readonly serving: boolean;
  /**
   * Whether the leader was reached recently. Only the leader knows which sessions are alive, so a
   * node that cannot reach it sends nothing that a client would treat as a keep-alive.
   */
  readonly vouches: boolean;
  /** The abilities that the cluster may not use until its upgrade is finalized. Not on an edge. */
  readonly lacking?: Lacking;
  /**
   * Why the cluster rejects writes that add data (disk or memory is full). Undefined if it accepts
   * them.
   */
  readonly growthRefusal?: string | undefined;
  /** Whether locks and elections may add data despite `growthRefusal`. */
  readonly hasReserve?: boolean;
  /** The part of its memory that the tree takes, once memory is low. */
  readonly lowMemoryShare?: number | undefined;
  readonly health?: {
    readonly capacity: {
      /** Whether `lowMemoryShare` counts the data on disk too. */
      readonly countsStored: boolean;
      /** The data's part of what the disk could take, once that is high. */
      readonly lowDiskShare: number | undefined;
    };
  };
  /** Whether the node's disk has completed no write for several seconds. Defaults to false. */
  readonly isStalled?: boolean;
  /** Whether the region is cut off from a group, and accepts provisional writes for it. */
  isCutOff?(group: string): boolean;
  /** Called when the node has applied a new zone table. */
  onZones?(): void;
  /** The nodes of the platform. */
  readonly topology?: readonly TopologyNode[];
  /**
   * Whether the region is resyncing its eventual zones after a long partition. Defaults to false.
   */
  isReturning?(): boolean;
  /**
   * Submits a write. Returns false if too many are pending; the client should retry after
   * `retryAfterMs`.
   */
  submit(write: OfferedWrite): boolean;
  /** Delay before a refused write is resubmitted. */
  readonly retryAfterMs: number;
  /** Whether this node leads, and a follower may have acknowledged a write that its tree lacks. */
  readonly isOvertaken?: boolean;
  /**
   * Calls `done` with true once a read would be linearizable, or with false if the deadline passes.
   * With `paths`, the barrier also covers writes by a backend's own clients at or below those
   * paths, and `reason` explains why that backend is unavailable.
   */
  barrier(
    deadlineAtMs: number,
    done: (passed: boolean, reason?: string) => void,
    paths?: () => readonly string[],
  ): void;
  /**
   * Upper bound on the age of this node's view of a cluster, in milliseconds; Infinity if unknown.
   * With `path`, it includes the lag behind the backends at or below that path.
   */
  ageMs(cluster: string, path?: string): number;
  /** The ages of a cluster's subtrees that a backend decides, as applied up to `index`. */
  backendAges?(cluster: string, index: number): readonly IBackendAge[];
  /**
   * Time since the node's own cluster last confirmed a quorum. It stays small if the node is merely
   * lagging. Undefined if there has been no confirmation.
   */
  readonly quorumAgeMs?: number | undefined;
  /**
   * The index in another cluster's log up to which this node's mirror is complete, given the
   * mirror's cursor.
   */
  reach(cursor: Position): number;
  /** Tells which strict reads the node's mirrors may serve. Absent on an edge. */
  readonly leases?: Pick<ReadLeases, "covers" | "lastWriteAt"> | undefined;
  /** Takes writes of the zone table to the log. If absent, they go there unchecked. */
  readonly tableWriter?: TableWriting;
  /** Reads per second that the node serves; undefined if it should not be sent more readers. */
  readonly readRate?: number | undefined;
  /** Moves zones and changes regions. Absent if the node cannot call other clusters. */
  readonly work?: PlatformWorker | undefined;
  /**
   * Applied entries after an index that belong to recorded traces; with `ownOnly`, only those
   * written by the node's own cluster. Absent if tracing is off.
   */
  tracedSince?(from: number, ownOnly: boolean): readonly TracedChange[];
  /**
   * Counts a read of a path, and returns whether this node stores the path. If absent, the node
   * stores all data allowed in its region.
   */
  reads?(path: string): boolean;
  /** The backends in a path's zone. */
  backendsIn?(path: string): readonly AttachedBackend[];
  /** Records a keep-alive from a session's client. */
  touch(session: number): void;
  /** See `ClusterView.askSilence`. Absent on an edge. */
  askSilence?(session: number, deadlineAtMs: number, done: (ms: number | undefined) => void): void;
  /** What became of the writes with a ticket. Absent if the node has no log. */
  readonly tickets?: {
    fateOf(ticket: IWriteTicket): Promise<Fate>;
  };
  /** The way to other clusters. Absent if the node calls none. */
  readonly others?: Pick<OtherClusters, "call" | "execute">;
}

/** The position that a node has reached in the history of its own cluster. */
export function positionOf({ place, incarnation, tree }: ServingNode): Position {
  return { cluster: place.cluster, incarnation, index: tree.appliedIndex };
}

/** An etcd, a ZooKeeper or a Consul that has the data of a root. */
export interface AttachedBackend {
  readonly name: string;
  readonly root: string;
  /** Whether it orders the root's writes. Otherwise it is a standby. */
  readonly isPrimary: boolean;
}
