import type { Core } from "./core.ts";
import type { Configuration, NodeId } from "./log/entry.ts";
import { safeIndex } from "./replication/leading.ts";
import type { ProgressState } from "./replication/progress.ts";
import type { SoftState } from "./ready.ts";

/** A copy of a member's current state, for operators and metrics. */
export interface Status {
  readonly id: NodeId;
  readonly role: SoftState["role"];
  readonly term: number;
  readonly vote: NodeId | undefined;
  readonly leader: NodeId | undefined;
  /**
   * Whether this member lost its log and has not recovered it yet. It neither votes nor campaigns.
   */
  readonly recovering: boolean;
  /** Whether a forced configuration is in effect but not yet committed. */
  readonly forced: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** Highest index that is on this member's disk. */
  readonly durableIndex: number;
  readonly configuration: Configuration;
  /** The target of a leadership transfer in progress, if any. */
  readonly transferTo: NodeId | undefined;
  /** The leader's view of the other members; empty on other members. */
  readonly progress: ReadonlyMap<NodeId, PeerStatus>;
  /**
   * Index up to which witnesses may discard the log. On the leader, this is the highest index that
   * is durable on a majority of every non-witness group. On other members it is 0.
   */
  readonly safeIndex: number;
}

/** The leader's view of another member. */
interface PeerStatus {
  readonly state: ProgressState;
  /** Highest index that is known to match the leader's log and to be durable on the member. */
  readonly match: number;
  /** First index of the next append. */
  readonly next: number;
  /** Whether the leader has heard from the member within the lease. */
  readonly active: boolean;
  /** Number of unacknowledged appends. */
  readonly inflight: number;
  /** Whether the leader has stopped sending until the member responds. */
  readonly paused: boolean;
  /** Whether the member reported the loss of its log and has not recovered it yet. */
  readonly recovering: boolean;
}

/** Copies the current state of a member. */
export function statusOf(core: Core): Status {
  const { role, log } = core;
  return {
    id: core.id,
    role: roleOf(core),
    term: core.term,
    vote: core.vote,
    leader: core.leader,
    recovering: core.recovery !== undefined,
    forced: core.configurations.isForced(log.commitIndex),
    commitIndex: log.commitIndex,
    appliedIndex: core.delivery.appliedIndex,
    firstIndex: log.firstIndex,
    lastIndex: log.lastIndex,
    durableIndex: log.durableIndex,
    configuration: core.configuration,
    transferTo: role.kind === "leader" ? role.transfer?.to : undefined,
    progress: progressOf(core),
    safeIndex: safeIndex(core),
  };
}

/** Returns the state that the driver must react to immediately. */
export function softStateOf(core: Core): SoftState {
  return {
    role: roleOf(core),
    term: core.term,
    leader: core.leader,
    transferring: isTransferring(core),
    recovering: core.recovery !== undefined,
    forced: core.configurations.isForced(core.log.commitIndex),
  };
}

/**
 * Whether the soft state differs from an earlier one. Runs for each `Ready`, so it copies nothing.
 */
export function softChanged(core: Core, was: SoftState): boolean {
  return (
    core.term !== was.term ||
    core.leader !== was.leader ||
    roleOf(core) !== was.role ||
    isTransferring(core) !== was.transferring ||
    (core.recovery !== undefined) !== was.recovering ||
    core.configurations.isForced(core.log.commitIndex) !== was.forced
  );
}

function isTransferring({ role }: Core): boolean {
  return role.kind === "leader" && role.transfer !== undefined;
}

/** Returns the externally visible role. A non-voting follower is reported as a learner. */
function roleOf(core: Core): SoftState["role"] {
  const { kind } = core.role;
  return kind === "follower" && !core.hasVote ? "learner" : kind;
}

function progressOf(core: Core): ReadonlyMap<NodeId, PeerStatus> {
  const peers = new Map<NodeId, PeerStatus>();
  if (core.role.kind !== "leader") return peers;
  for (const [id, progress] of core.role.progress) {
    peers.set(id, {
      state: progress.state,
      match: progress.match,
      next: progress.next,
      active: core.now - progress.activeTick < core.timing.leaseTicks,
      inflight: progress.inflight.count,
      paused: !progress.ready,
      recovering: progress.recovering,
    });
  }
  return peers;
}
