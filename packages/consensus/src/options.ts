import type { ConfigurationCodec } from "./configuration/configuration.ts";
import type { Configuration, HardState, NodeId } from "./log/entry.ts";
import type { Random } from "./random.ts";
import type { Log } from "./ready.ts";
import type { Trace } from "./trace.ts";

/** Timing settings for one member, in ticks. Members may differ in all of them. */
export interface Timing {
  /**
   * Election timeout: ticks without contact from a leader before this member campaigns. Preferred
   * groups use a lower value.
   */
  readonly electionTicks: number;
  /**
   * Upper bound on the random jitter added to each election timeout, so that members do not
   * campaign simultaneously.
   */
  readonly electionJitterTicks: number;
  /** Interval between the leader's heartbeats, and between retries of vote requests. */
  readonly heartbeatTicks: number;
  /**
   * A voter ignores other candidates for this long after hearing from its leader. Elections are
   * quickest if this is at most the shortest `electionTicks` of any member.
   */
  readonly leaseTicks: number;
  /**
   * A leader that has not heard from a quorum for this long steps down. Defaults to `leaseTicks`.
   */
  readonly stepDownTicks?: number;
}

/**
 * Resource limits for one member. Sizes are sums of `data.byteLength`, plus `entryOverheadBytes`
 * for each queued entry.
 */
export interface Limits {
  /** Maximum size of a command. Larger commands are refused. */
  readonly entryBytesMax: number;
  /**
   * Maximum size of the entries in one append. An append carries at least one entry, however large.
   */
  readonly appendBytesMax: number;
  /** Maximum number of in-flight appends to one follower. */
  readonly inflightMax: number;
  readonly inflightBytesMax: number;
  /**
   * Maximum size of the entries that are uncommitted, or not yet on the leader's own disk. Beyond
   * this limit, proposals are refused.
   */
  readonly uncommittedBytesMax: number;
  /** Maximum number of pending reads, including forwarded ones. */
  readonly readsMax: number;
  /**
   * Maximum total size of the entries delivered to the state machine but not yet reported as
   * applied. At least one entry is always delivered.
   */
  readonly applyBytesMax: number;
  /**
   * Maximum number of entries by which a learner may lag behind the leader and still be promoted.
   * Only learners within this limit may become voters. Infinity allows any node, even one that is
   * far behind or has never responded.
   */
  readonly promotionEntriesMax: number;
  readonly promotionBytesMax: number;
}

/** Initial state and settings of a member. */
export interface RaftOptions {
  readonly id: NodeId;
  readonly log: Log;
  readonly random: Random;
  /**
   * The last persisted state, or `{ term: 0, vote: undefined, commitIndex: 0 }` for a new member.
   */
  readonly hardState: HardState;
  /**
   * The configuration in the log's snapshot, or the group's initial configuration. Later
   * configurations are read from the log.
   */
  readonly configuration: Configuration;
  /** Index up to which the state machine has applied the log; at least the snapshot's index. */
  readonly appliedIndex: number;
  readonly timing: Timing;
  readonly limits?: Partial<Limits>;
  readonly codec: ConfigurationCodec;
  /** Called for every state transition. Tracing has no overhead if this is unset. */
  readonly trace?: Trace;
  /**
   * Whether this member lost log entries that it had acknowledged, while its term and vote are
   * intact. It neither votes nor campaigns until it has caught up with the log that a leader of its
   * term held after this restart; see `SoftState.recovering`. Requires a `random` that is seeded
   * differently at each start. Defaults to false.
   */
  readonly recovering?: boolean;
  /**
   * Enables leases: how long a leader may rely on this member's response to a heartbeat, measured
   * from when it sent the heartbeat. While the promises of a quorum last, the leader serves reads
   * without contacting other members. The driver must pass the current time with each tick and
   * read. If unset, this member promises nothing, and as the leader has a quorum confirm each read.
   *
   * On the slowest clock of any member, this time must pass within `leaseTicks - 1` ticks of this
   * member. Drivers must not catch up on missed ticks.
   */
  readonly leaseMs?: number | undefined;
  /**
   * Ticks for which this member neither votes nor campaigns after its start. They must cover what
   * an earlier run with other settings may have promised. Defaults to 0.
   */
  readonly owedTicks?: number;
  /**
   * A configuration forced by an operator, which overrides all configurations of earlier
   * incarnations in the log. The next leader writes it to the log. Pass it at each start until
   * `SoftState.forced` is false.
   */
  readonly forced?:
    | {
        readonly configuration: Configuration;
        /**
         * The new incarnation. It must exceed that of every earlier configuration, and be the same
         * on all members that receive this forced configuration.
         */
        readonly incarnation: number;
      }
    | undefined;
}

/** Default values for limits that the options leave unset. */
export const defaultLimits: Limits = {
  entryBytesMax: 2 * 1024 * 1024,
  appendBytesMax: 512 * 1024,
  inflightMax: 256,
  inflightBytesMax: 16 * 1024 * 1024,
  uncommittedBytesMax: 64 * 1024 * 1024,
  readsMax: 65_536,
  applyBytesMax: 16 * 1024 * 1024,
  promotionEntriesMax: 4096,
  promotionBytesMax: 16 * 1024 * 1024,
};

/**
 * Bytes charged for each queued entry in addition to its data, so that empty entries are bounded
 * too.
 */
export const entryOverheadBytes = 64;
