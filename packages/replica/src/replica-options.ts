import type { Configuration, NodeId, Random, SoftState, Timing } from "@meridian/consensus";
import type { Storage } from "@meridian/storage";
import type { PeerHandler, PeerTransport } from "@meridian/transport";
import type { Applied, Command, Tree } from "@meridian/tree";
import type { Clock, Log, Traces } from "@meridian/serving";
import type { Intake } from "./forwarding/forward-inbox.ts";
import type { Relays } from "./peers/relays.ts";

/** Timing of one member. No guarantee depends on other members having the same. */
export interface ReplicaTiming extends Timing {
  readonly tickMs: number;
  /** Whether a `LeaderWatch` may give a leader up before the election timeout. */
  readonly followsLink?: boolean;
  /**
   * With "lease", the leader serves strict reads without a round trip to a quorum, which is safe
   * only while the clocks of all members run at nearly the same speed. By default a quorum confirms
   * every strict read.
   */
  readonly reads?: "lease";
  /**
   * Maximum number of appends in flight to one follower. A value of 1 suits members that are close
   * together: writes and commit updates that arrive in the meantime go out with the next append,
   * and the leader logs them only then. The default is higher, because a distant follower would
   * otherwise wait for a whole round trip.
   */
  readonly appendsMax?: number;
}

/** The settings of a replica. */
export interface ReplicaOptions {
  /** Whether clients overload the node. A leader then asks its voters for more patience. */
  readonly isStrained?: () => boolean;
  /** Whether watches or change streams wait for this member's commits. */
  readonly isWatched?: () => boolean;
  readonly node: NodeId;
  readonly cluster: string;
  readonly incarnation: number;
  /** Whether the member stores the log but has no tree. */
  readonly witness: boolean;
  /** The initial configuration of a new group. A stored configuration takes precedence. */
  readonly configuration: Configuration;
  readonly timing: ReplicaTiming;
  readonly storage: Storage;
  /** Whether the member stays passive until `admit` is called. */
  readonly dormant: boolean;
  /** The tree of the newest stored snapshot, or an empty one. See `restoreTree`. */
  readonly tree: Tree;
  readonly connect: (handler: PeerHandler) => PeerTransport;
  /** Routes for messages to members in other regions. */
  readonly relays: Relays;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Records traces; undefined if tracing is off. */
  readonly traces?: Traces | undefined;
  /** Called once when durability can no longer be guaranteed. The process must end. */
  readonly fatal: (error: Error) => void;
  /** Number of entries between snapshots, and number of entries retained behind a snapshot. */
  readonly snapshotEntries: number;
  readonly keptEntries: number;
  readonly limits: {
    readonly writesMax: number;
    readonly writeBytesMax: number;
    readonly leaderlessMaxMs?: number;
  };
}

/** Intercepts writes between the leader and its log, and may hold some back. */
export interface Arbiter {
  /** Accepts the commands atomically. Those that need not wait are passed to `append`. */
  intake(commands: readonly Uint8Array[], append: (now: readonly Uint8Array[]) => Intake): Intake;
  /** Whether the leader may propose an expiry now. If not, the leader retries later. */
  permits(command: Command): boolean;
}

/**
 * Callbacks for replica events. They run inside the replica's loop, so they must return quickly.
 */
export interface ReplicaListener {
  /** Called when the entry at `index` has been applied. */
  onApplied?(index: number, applied: Applied): void;
  /** Called when a snapshot has replaced the tree. Followers must resume from their positions. */
  onRestored?(): void;
  /** Called when the role, term or leader has changed. */
  onSoftState?(soft: SoftState): void;
  /** Called on the leader with the number of sessions that it has expired. */
  onExpired?(count: number): void;
  /** Called every quarter of a second. */
  onSweep?(): void;
  /** Called when the leader relies on entries that this member acknowledged and no longer has. */
  onStale?(leader: NodeId): void;
  /** Called when a peer reports a later incarnation of the cluster. */
  onSuperseded?(peer: NodeId): void;
  /**
   * Called before `onTurnEnd` if the member's standing may have changed: its role, admission or
   * configuration, whether it is settled, or whether its cluster is bootstrapped. Also called after
   * each `wake` and sweep, but not for turns that only served reads and writes.
   */
  onStanding?(): void;
  /**
   * Called at the end of a loop turn, so that listeners can flush buffered output. Not called for
   * turns that only proposed, stored or acknowledged entries.
   */
  onTurnEnd?(): void;
}
