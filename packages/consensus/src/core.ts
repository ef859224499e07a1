import {
  type ConfigurationCodec,
  configurationProblem,
  isHeldBack,
  isJoint,
  votersOf,
} from "./configuration/configuration.ts";
import { ConfigurationHistory } from "./configuration/configuration-history.ts";
import { Delivery } from "./replication/delivery.ts";
import { Durability } from "./log/durability.ts";
import type { Configuration, NodeId } from "./log/entry.ts";
import { type Lease, leaseOf } from "./election/lease.ts";
import type { Message } from "./messages/message.ts";
import { invariant } from "./invariant.ts";
import { defaultLimits, type Limits, type RaftOptions, type Timing } from "./options.ts";
import type { Progress } from "./replication/progress.ts";
import { Quorum } from "./configuration/quorum.ts";
import type { Random } from "./random.ts";
import type { ReadState } from "./ready.ts";
import { ForwardedReads, type ReadRounds } from "./reads/reads.ts";
import { beginRecovery, type Recovery } from "./recovery-goal.ts";
import { ReplicatedLog } from "./log/replicated-log.ts";
import type { SiteState } from "./sites/site-state.ts";
import { type Trace, traceAdopted, traceSent } from "./trace.ts";
import type { Uncommitted } from "./log/uncommitted.ts";
import type { Votes } from "./election/votes.ts";

/** A member's role in its current term. Each role's fields are accessible only in that role. */
export type Role = Follower | PreCandidate | Candidate | Leader;

/** The role of a member that follows a leader. Learners always have this role. */
interface Follower {
  readonly kind: "follower";
  readonly leader: NodeId | undefined;
  readonly reads: ForwardedReads;
  /** The requests for pre-votes that this member has ignored since it last heard its leader. */
  ignored?: Map<NodeId, Message> | undefined;
  /**
   * Whether this member has given its leader up, and has neither campaigned nor given way since.
   */
  awaitsTurn?: boolean;
}

/**
 * The role of a member that checks whether it could win an election before incrementing its term.
 * Raft thesis, section 9.6.
 */
interface PreCandidate {
  readonly kind: "pre-candidate";
  readonly votes: Votes;
  /** Tick at which this member won the pre-vote. */
  wonTick: number | undefined;
}

/** The role of a member that requests votes in a new term. */
interface Candidate {
  readonly kind: "candidate";
  readonly votes: Votes;
  /** Whether the previous leader requested this campaign. */
  readonly transfer: boolean;
}

/** The role of the member that won the current term's election. */
export interface Leader {
  readonly kind: "leader";
  /** The leader's view of every other member. */
  readonly progress: Map<NodeId, Progress>;
  readonly reads: ReadRounds;
  readonly uncommitted: Uncommitted;
  readonly handOver: HandOver;
  /**
   * Returns a member's durable index as known to the leader. The closure is created once, to avoid
   * allocations when counting.
   */
  readonly matchOf: (member: NodeId) => number;
  /** Newest read round that a member has confirmed. */
  readonly readRoundOf: (member: NodeId) => number;
  transfer: Transfer | undefined;
  /** Ticks since the last round of heartbeats. */
  heartbeatElapsed: number;
  /**
   * Whether an entry from this term is committed. Until then, the leader's commit index may be
   * stale.
   */
  committedInTerm: boolean;
  /**
   * Whether this member is an interim leader, elected only because the group that holds leadership
   * was behind.
   */
  readonly interim: boolean;
  /**
   * Whether the leader has asked a voter to campaign. The request may take effect at any later
   * time.
   */
  urged: boolean;
  /** Whether there may be something to send to followers. */
  dirty: boolean;
}

/** A transfer of leadership to another voter. */
interface Transfer {
  readonly to: NodeId;
  elapsed: number;
  /** Whether the target has been asked to campaign. */
  sent: boolean;
}

/** The state of a witness's attempt to transfer leadership. */
interface HandOver {
  /** Targets that failed to take over in the current pass through the candidates. */
  readonly tried: Set<NodeId>;
  /** Number of ticks for which no transfer target has been available. */
  idle: number;
}

/** State shared by all parts of the state machine. */
export class Core {
  readonly id: NodeId;
  readonly log: ReplicatedLog;
  readonly random: Random;
  readonly timing: Timing;
  readonly limits: Limits;
  readonly codec: ConfigurationCodec;
  readonly trace: Trace | undefined;
  readonly configurations: ConfigurationHistory;
  readonly delivery: Delivery;
  readonly durability: Durability;
  term: number;
  vote: NodeId | undefined;
  role: Role;
  /** Number of `tick` calls so far. */
  now = 0;
  /**
   * The latest reading of the driver's monotonic clock, or 0. It is a lower bound on the send time
   * of subsequent heartbeats.
   */
  nowMs = 0;
  /** Tick at which this member last heard from the current leader. */
  heardTick = 0;
  /** Ticks since the election timer started. */
  electionElapsed = 0;
  /** Ticks after which the election timer expires. */
  electionTimeout = 0;
  /** Quorum of the newest configuration. */
  quorum: Quorum;
  voters: ReadonlySet<NodeId>;
  isWitness: boolean;
  /** Whether leadership is pinned to another voter group. */
  heldBack: boolean;
  /**
   * Tick at which this member last rejected a candidate from the group that holds leadership
   * because its log was behind.
   */
  reliefTick: number = -Infinity;
  /** Tick at which this member last yielded to another campaign, in the current term. */
  gaveWayTick: number = -Infinity;
  /** Tick at which a member with precedence last requested a pre-vote in the current term. */
  precededTick: number = -Infinity;
  /** Whether a full election timeout passed without a quorum of pre-votes in the current term. */
  askedInVain = false;
  /** Witness only: tick of the last campaign by a full voter that is also fit to lead. */
  fullVoterTick: number = -Infinity;
  /** Witness only: tick at which this member began to yield to a full voter. */
  yieldsSinceTick: number | undefined = undefined;
  /** Whether an operator started this member's campaign. */
  summoned = false;
  /** Whether the driver is unfit to lead, as it is while it cannot write to disk. */
  isStalled = false;
  /** Progress of the recovery from a lost log, or undefined if the log is intact. */
  recovery: Recovery | undefined;
  /** Lease for reads, or undefined if each read needs a heartbeat round. */
  readonly lease: Lease | undefined;
  /** Tick at which the promises of earlier runs have ended. */
  readonly owedTicks: number;
  /** Undefined until this member sends or receives a subscription in the current term. */
  site: SiteState | undefined = undefined;
  /** Results of read requests, queued for the next `Ready`. */
  reads: ReadState[] = [];
  /** Messages that may be sent immediately. */
  outbox: Message[] = [];
  /** Messages that must not be sent until the state they report is durable. */
  afterPersist: Message[] = [];

  constructor(options: RaftOptions) {
    const { hardState, log, appliedIndex, configuration } = options;
    const snapshotIndex = log.snapshot()?.index ?? 0;
    this.id = options.id;
    this.limits = { ...defaultLimits, ...options.limits };
    this.timing = options.timing;
    this.random = options.random;
    this.codec = options.codec;
    this.trace = options.trace;
    const noted = options.recovering === true ? 0 : hardState.commitIndex;
    this.log = new ReplicatedLog(log, Math.max(noted, appliedIndex, snapshotIndex));
    this.lease = leaseOf(options.leaseMs);
    this.owedTicks = options.owedTicks ?? 0;
    this.recovery = options.recovering === true ? beginRecovery(options.random) : undefined;
    this.delivery = new Delivery(this.log, appliedIndex, this.limits.applyBytesMax);
    this.durability = new Durability(hardState);
    const forced = forcedOf(options);
    this.configurations = new ConfigurationHistory(snapshotIndex, configuration, forced);
    this.term = hardState.term;
    this.vote = hardState.vote;
    this.role = {
      kind: "follower",
      leader: undefined,
      reads: new ForwardedReads(this.limits.readsMax),
    };
    this.quorum = new Quorum(configuration);
    this.voters = new Set();
    this.isWitness = false;
    this.heldBack = false;
    this.#adopt();
  }

  get configuration(): Configuration {
    return this.configurations.newest;
  }

  /** The current leader, as far as this member knows. */
  get leader(): NodeId | undefined {
    if (this.role.kind === "leader") return this.id;
    return this.role.kind === "follower" ? this.role.leader : undefined;
  }

  /**
   * Whether this member is a voter, or was one before the latest, possibly uncommitted,
   * configuration.
   *
   * Suppose a configuration removes the vote of some members, and only those members have it in
   * their log. No other member can win an election against their longer logs. If they could not
   * campaign either, the group would be stuck permanently (Raft thesis, section 4.2.2). A member
   * elected under this rule leads until the configuration is committed.
   */
  get hasVote(): boolean {
    if (this.voters.has(this.id)) return true;
    const { commitIndex } = this.log;
    if (this.configurations.newestIndex <= commitIndex) return false;
    const candidates = this.configurations.since(commitIndex);
    return candidates.some((configuration) => votersOf(configuration).includes(this.id));
  }

  /**
   * Whether this member may campaign: it has a vote, its log is not about to be replaced, it is not
   * recovering, and its disk accepts writes.
   */
  get promotable(): boolean {
    return this.hasVote && !this.log.resetting && this.recovery === undefined && !this.isStalled;
  }

  /**
   * Whether this member may start a campaign without being asked to.
   *
   * A member outside the group that holds leadership may do so while that group is campaigning but
   * cannot win because its logs are behind. Otherwise no leader would ever be elected.
   */
  get eager(): boolean {
    const { electionTicks, electionJitterTicks } = this.timing;
    const relieves = this.now - this.reliefTick < 2 * (electionTicks + electionJitterTicks);
    return this.promotable && (!this.heldBack || relieves);
  }

  /** Activates the newest configuration. */
  adopt(): void {
    this.#adopt();
    traceAdopted(this);
  }

  #adopt(): void {
    const { configuration } = this;
    this.quorum = new Quorum(configuration);
    this.voters = new Set(votersOf(configuration));
    this.isWitness = configuration.witnesses.includes(this.id);
    this.heldBack = isHeldBack(configuration, this.id);
  }

  /**
   * Queues a message until it is safe to send. Votes (including a candidate's own) and append
   * responses report a term, vote and log that must survive a crash, so they wait for the disk.
   * Other messages wait only until their term is durable. A leader's term always is, so its
   * heartbeats and appends never wait.
   */
  send(message: Message): void {
    traceSent(this, message);
    const waits =
      message.type === "append-answer" ||
      message.type === "vote" ||
      message.type === "vote-answer" ||
      this.durability.durableTerm < this.term;
    (waits ? this.afterPersist : this.outbox).push(message);
  }
}

function forcedOf({ forced }: RaftOptions): Configuration | undefined {
  if (forced === undefined) return undefined;
  const { configuration, incarnation } = forced;
  invariant(configurationProblem(configuration) === undefined, "a forced configuration is valid");
  invariant(!isJoint(configuration), "a forced configuration is not joint");
  return { ...configuration, incarnation };
}
