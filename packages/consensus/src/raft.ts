import { configurationProblem } from "./configuration/configuration.ts";
import { Core } from "./core.ts";
import {
  campaign,
  campaignInTurn,
  countOwnVote,
  ignores,
  onVoteAnswer,
  onVoteRequest,
  preCampaign,
  repeatQuestion,
  takeTurn,
} from "./election/election.ts";
import type { Configuration, Entry, NodeId } from "./log/entry.ts";
import {
  answerStale,
  learnConfigurations,
  onAppend,
  onHeartbeat,
  onSnapshot,
} from "./replication/following.ts";
import { invariant } from "./invariant.ts";
import { advanceCommit, flush, safeIndex } from "./replication/leading.ts";
import { confirmedMs, isPromised, onPromise, tellTime } from "./election/lease-promises.ts";
import type { Message } from "./messages/message.ts";
import type { RaftOptions } from "./options.ts";
import { takePersist } from "./log/persisting.ts";
import { type Proposal, propose, proposeConfiguration } from "./proposal.ts";
import {
  expireReads,
  onReadConfirmed,
  onReadIndex,
  onReadIndexAnswer,
  requestRead,
} from "./reads/read-index.ts";
import { askToRecover, finishRecovery, onRecover, onRecoverAnswer } from "./recovery.ts";
import type { PersistMark, Ready, SoftState } from "./ready.ts";
import {
  catchingUp,
  onAppendAnswer,
  onHeartbeatAnswer,
  sendHeartbeats,
} from "./replication/replication.ts";
import { becomeFollower, follow, restartElectionTimer } from "./role.ts";
import { onDurable } from "./sites/site-commits.ts";
import { onSiteRead } from "./sites/site-reads.ts";
import { acknowledgedIndex, expireSubscriptions, onSubscribe, subscribe } from "./sites/sites.ts";
import { softChanged, softStateOf, type Status, statusOf } from "./status.ts";
import { traceOwnAppend, traceReceived, traceState } from "./trace.ts";
import {
  onTransferProgress,
  repeatUrge,
  startTransfer,
  tickTransfer,
  type TransferAnswer,
} from "./election/transfer.ts";

/** Most lists of a `Ready` are empty. */
const none: readonly never[] = [];

/**
 * One member of a Raft group, as a pure state machine. Its inputs are ticks, messages and reports,
 * and its output is `Ready`. It performs no I/O, reads no clock and never blocks. The driver
 * carries out each `Ready` and reports back. Not reentrant.
 *
 * The driver must:
 * - Take a `Ready` once per event loop turn, so that the output for all of that turn's inputs is
 *   batched.
 * - Write to the disk in order. It may merge several writes; a report for the last one covers all
 *   of them.
 * - Ensure that `log` contains exactly the durable entries. The log may be compacted up to the
 *   applied index.
 * - Step a `snapshot` message once the snapshot's data is staged. If the core accepts it, the
 *   next `persist` carries `reset`. After writing that, install the state and call
 *   `applied(mark.index)`. The sender's driver reports the result with `reportSnapshot`.
 * - Pass `recovering: true` at each start, from the loss of a log until `SoftState.recovering` is
 *   false and this is recorded durably. Without its term and vote, a member cannot recover.
 * - Pass `forced` at each start until `SoftState.forced` is false and this is recorded durably.
 * - With `leaseMs`, pass the time with each tick, and with each read and `read-index` message,
 *   sampled after it arrives.
 * - Record `leaseMs` durably before a response states it, and pass `owedTicks` at the next start.
 * - Call `reportUnreachable` when messages to a peer may have been lost. `reportReachable` and
 *   `reportGone` are hints that save time.
 * - Stop the member after a failed write, since the content of the disk is then unknown, and
 *   after any error thrown by the core, which indicates a broken invariant.
 * - Treat the outcome of an accepted command as unknown if the leader changes: it may still
 *   commit.
 */
export class Raft {
  readonly #core: Core;
  #soft: SoftState;

  /** @throws {Error} if the options contradict each other or the log. */
  constructor(options: RaftOptions) {
    const { configuration, timing, appliedIndex, log } = options;
    invariant(configurationProblem(configuration) === undefined, "the configuration is valid");
    invariant(timing.heartbeatTicks < timing.leaseTicks, "heartbeats keep a lease alive");
    invariant(timing.leaseTicks <= timing.electionTicks, "no campaign ends within a lease");
    invariant(appliedIndex >= (log.snapshot()?.index ?? 0), "the snapshot is applied");
    invariant(options.leaseMs === undefined || options.leaseMs > 0, "a lease is longer than zero");
    this.#core = new Core(options);
    this.#readConfigurations();
    restartElectionTimer(this.#core);
    // If the forced configuration is already committed, the first `Ready` reports that.
    this.#soft = { ...softStateOf(this.#core), forced: options.forced !== undefined };
    traceState(this.#core, "InitState");
  }

  /**
   * Advances time by one tick. `nowMs` is a monotonic time with any origin, used for leases.
   * Returns true if this member is the leader and has queued heartbeats for all members, on which
   * the driver can piggyback other data.
   */
  tick(nowMs?: number): boolean {
    const core = this.#core;
    core.now += 1;
    tellTime(core, nowMs);
    if (core.site !== undefined) expireSubscriptions(core, core.site);
    if (core.role.kind === "leader") return this.#tickLeader();
    expireReads(core);
    core.electionElapsed += 1;
    campaignInTurn(core);
    if (core.electionElapsed >= core.electionTimeout) {
      if (core.eager && !isPromised(core)) preCampaign(core);
      // A failed manual campaign is not retried.
      else if (core.role.kind !== "follower") becomeFollower(core, core.term, undefined);
      else core.electionElapsed = 0;
    } else if (core.electionElapsed % core.timing.heartbeatTicks === 0) {
      repeatQuestion(core);
    }
    return false;
  }

  /**
   * Processes one message from a peer. Stale and unknown messages are dropped without an error. For
   * a read that a follower forwards, `nowMs` is as in `readIndex`.
   */
  step(message: Message, nowMs?: number): void {
    const core = this.#core;
    if (message.to !== core.id || message.from === core.id) return;
    if (ignores(core, message)) {
      if (core.role.kind === "follower" && message.type === "pre-vote")
        (core.role.ignored ??= new Map()).set(message.from, message);
      return;
    }
    traceReceived(core, message);
    if (message.term < core.term) {
      answerStale(core, message);
      return;
    }
    if (message.term > core.term) this.#meetTerm(message);
    tellTime(core, nowMs);
    this.#dispatch(message, nowMs !== undefined);
  }

  /**
   * Atomically appends the commands to the log, one entry per command. They will be committed if
   * this member remains the leader.
   */
  propose(commands: readonly Uint8Array[]): Proposal {
    invariant(commands.length > 0, "a proposal has a command");
    return propose(this.#core, commands);
  }

  /**
   * Appends a configuration to the log. It takes effect immediately, and is reverted if its entry
   * is truncated.
   */
  proposeConfiguration(configuration: Configuration): Proposal {
    return proposeConfiguration(this.#core, configuration);
  }

  /** The entries from an index that has not been compacted to the log's end, or `bytesMax`. */
  entriesFrom(index: number, bytesMax: number = Infinity): readonly Entry[] {
    const { log } = this.#core;
    return index > log.lastIndex ? [] : log.entries(index, log.lastIndex + 1, bytesMax);
  }

  /**
   * Requests the index that the caller must apply before serving a linearizable read. The result
   * arrives in `Ready.reads` with the same context. `nowMs` is used for leases. Sample it after the
   * read arrives, since the process may have been suspended since the last tick. Without `nowMs`,
   * the read needs a heartbeat round.
   */
  readIndex(context: number, nowMs?: number): void {
    tellTime(this.#core, nowMs);
    requestRead(this.#core, context, nowMs !== undefined);
  }

  /**
   * Campaigns now instead of after the election timeout, if the other voters would grant their
   * votes. Does nothing on a leader, a learner, a member that lost its log, or a member bound by a
   * lease. A member excluded by a leadership hold campaigns only if `byHand` is set, which marks an
   * operator's request.
   */
  campaign({ byHand = false }: { readonly byHand?: boolean } = {}): void {
    const core = this.#core;
    if (core.role.kind === "leader" || isPromised(core)) return;
    if (!byHand && core.heldBack) return;
    if (core.promotable) core.summoned = byHand;
    preCampaign(core);
  }

  /**
   * Transfers leadership to a voter. Proposals are refused until the transfer succeeds or is
   * aborted.
   */
  transferLeadership(to: NodeId): TransferAnswer {
    return startTransfer(this.#core, to);
  }

  /** Makes a leader a follower, without naming a successor. */
  stepDown(): void {
    const core = this.#core;
    if (core.role.kind === "leader") becomeFollower(core, core.term, undefined);
  }

  /** Whether `ready` has any work to return. */
  hasReady(): boolean {
    const core = this.#core;
    flush(core);
    return (
      core.outbox.length > 0 ||
      core.afterPersist.length > 0 ||
      core.reads.length > 0 ||
      core.log.hasUnwritten ||
      core.durability.changed(core.term, core.vote) ||
      core.delivery.waiting ||
      softChanged(core, this.#soft)
    );
  }

  /** Returns the work produced by the inputs since the last call, or undefined if there is none. */
  ready(): Ready | undefined {
    if (!this.hasReady()) return undefined;
    const core = this.#core;
    const persist = takePersist(core);
    const send = core.outbox.length === 0 ? none : core.outbox;
    const reads = core.reads.length === 0 ? none : core.reads;
    if (send !== none) core.outbox = [];
    if (reads !== none) core.reads = [];
    let soft: SoftState | undefined;
    if (softChanged(core, this.#soft)) {
      soft = softStateOf(core);
      this.#soft = soft;
    }
    traceState(core, "Ready");
    return { send, persist, committed: core.delivery.take(), reads, soft };
  }

  /**
   * Reports that a write and all writes before it are durable. For merged writes, reporting the
   * last one is enough.
   */
  persisted(mark: PersistMark): void {
    const core = this.#core;
    if (!core.durability.persisted(mark)) return;
    const { durableIndex } = core.log;
    core.log.persisted(mark.sequence);
    countOwnVote(core);
    finishRecovery(core);
    if (core.role.kind !== "leader") return;
    if (core.log.durableIndex > durableIndex)
      traceOwnAppend(core, "Receive", core.log.durableIndex);
    advanceCommit(core, core.role);
  }

  /**
   * Reports that the state machine has applied everything up to `index`, from entries or a
   * snapshot.
   */
  applied(index: number): void {
    this.#core.delivery.applied(index);
    this.#core.configurations.prune(index);
  }

  /** Highest index that is known to be committed. */
  get commitIndex(): number {
    return this.#core.log.commitIndex;
  }

  /** On a leader that has committed in its term: covers all that any member has acknowledged. */
  get acknowledgedIndex(): number {
    const core = this.#core;
    return core.role.kind === "leader" ? acknowledgedIndex(core) : core.log.commitIndex;
  }

  /**
   * Reports that clients wait for this member's commits or reads. If its site and the leader's are
   * a quorum, it then completes both without the leader's round to its quorum. The report lasts for
   * some leases. All members must know the messages that this takes.
   */
  reportClients(): void {
    if (this.#core.configuration.groups.length > 1) subscribe(this.#core);
  }

  /** `Status.safeIndex`, without the cost of a whole status. */
  get safeIndex(): number {
    return safeIndex(this.#core);
  }

  /** Highest index in the log, durable or not. */
  get lastIndex(): number {
    return this.#core.log.lastIndex;
  }

  /**
   * Reports that messages to a peer were lost. The leader probes the peer's log before it sends
   * more.
   */
  reportUnreachable(peer: NodeId): void {
    const { role } = this.#core;
    if (role.kind !== "leader") return;
    const progress = role.progress.get(peer);
    if (progress?.state === "replicate") progress.becomeProbe();
  }

  /**
   * Reports that a peer may be reachable again. The leader probes its log immediately, so the peer
   * learns of its leader without waiting for the next heartbeat.
   */
  reportReachable(peer: NodeId): void {
    const { role } = this.#core;
    if (role.kind !== "leader") return;
    const progress = role.progress.get(peer);
    if (progress?.state !== "probe") return;
    progress.paused = false;
    role.dirty = true;
  }

  /**
   * Reports that a peer appears to be lost, and returns whether this member gave it up as its
   * leader. The member then responds to the candidates that it has ignored. Its timer keeps only
   * the part that staggers groups and members, and `takeTurn` can skip that too.
   *
   * Has no effect while a lease binds this member, since a promise ends only by expiring. A false
   * report costs at most one election, and pre-votes prevent even that while other members hear
   * from the leader.
   */
  reportGone(peer: NodeId): boolean {
    const core = this.#core;
    const { role, electionElapsed, timing } = core;
    if (core.leader !== peer || role.kind !== "follower" || isPromised(core)) return false;
    // A non-voter ignores the report. If it has lost its data, it finds out from members that still
    // look for their leader at its old address.
    if (!core.hasVote) return false;
    becomeFollower(core, core.term, undefined);
    core.electionElapsed = Math.max(electionElapsed, timing.leaseTicks);
    if (core.role.kind === "follower") core.role.awaitsTurn = true;
    for (const request of role.ignored?.values() ?? []) this.step(request);
    return true;
  }

  /** Campaigns after `reportGone`, unless a leader or a better candidate has appeared since. */
  takeTurn(): void {
    takeTurn(this.#core);
  }

  /** Campaigns if this member has neither met a leader nor voted in its term. */
  fillVacancy(): void {
    const { role, leader, vote, eager } = this.#core;
    const isVacant = role.kind === "follower" && (leader ?? vote) === undefined;
    if (isVacant && eager && !isPromised(this.#core)) preCampaign(this.#core);
  }

  /**
   * Reports whether its disk or its links keep this member from leading. If so, it never campaigns.
   */
  reportStalled(isStalled: boolean): void {
    this.#core.isStalled = isStalled;
  }

  /**
   * Reports the result of sending a snapshot: it is durable on the peer, or the transfer failed and
   * may be retried.
   */
  reportSnapshot(peer: NodeId, installed: boolean): void {
    const { role } = this.#core;
    if (role.kind !== "leader") return;
    const progress = role.progress.get(peer);
    if (progress === undefined) return;
    // A retry sends the newest snapshot, and the log always extends back to that one.
    progress.movedTick = installed ? this.#core.now : undefined;
    if (progress.state !== "snapshot") return;
    if (!installed) progress.pendingSnapshot = 0;
    progress.becomeProbe();
    // Resume when the peer responds to the snapshot or to the next heartbeat.
    progress.paused = true;
  }

  /**
   * Returns the configuration to store in a snapshot at an applied index. Call this when the
   * snapshot starts, because it returns undefined once a later configuration has been applied.
   */
  configurationAt(index: number): Configuration | undefined {
    return this.#core.configurations.at(index);
  }

  /**
   * Term of the entry at an index, or undefined outside the log. Storage may hold an older entry
   * there until its replacement is durable.
   */
  termAt(index: number): number | undefined {
    return this.#core.log.term(index);
  }

  /**
   * On the leader: followers that are catching up from a snapshot, each with the index after which
   * it still needs the log. If possible, do not compact beyond that index.
   */
  catchingUp(): ReadonlyMap<NodeId, number> {
    return catchingUp(this.#core);
  }

  /** Whether this member is the leader, and has heard from a quorum in the last `ticks` ticks. */
  hearsQuorum(ticks: number): boolean {
    const { id, role, now, quorum } = this.#core;
    if (role.kind !== "leader") return false;
    return quorum.reached((voter) => {
      if (voter === id) return true;
      const progress = role.progress.get(voter);
      return progress !== undefined && now - progress.activeTick < ticks;
    });
  }

  /**
   * On the leader: the latest send time of heartbeats that a quorum has echoed. It had no successor
   * then. Without leases, this advances only while the leader cannot serve reads.
   */
  get confirmedMs(): number | undefined {
    return confirmedMs(this.#core);
  }

  /** Returns a copy of this member's current state. */
  status(): Status {
    return statusOf(this.#core);
  }

  /** Loads the configurations that follow the snapshot from the log. */
  #readConfigurations(): void {
    const core = this.#core;
    const { log, limits, configurations } = core;
    let from = Math.max(log.firstIndex, configurations.newestIndex + 1);
    while (from <= log.lastIndex) {
      const entries = log.entries(from, log.lastIndex + 1, limits.applyBytesMax);
      learnConfigurations(core, entries, from);
      from += entries.length;
    }
    configurations.prune(core.delivery.appliedIndex);
  }

  #tickLeader(): boolean {
    const core = this.#core;
    const { role, timing } = core;
    if (role.kind !== "leader") return false;
    if (!this.hearsQuorum(timing.stepDownTicks ?? timing.leaseTicks)) {
      becomeFollower(core, core.term, undefined);
      return false;
    }
    role.heartbeatElapsed += 1;
    const isDue = role.heartbeatElapsed >= timing.heartbeatTicks;
    if (isDue) {
      role.heartbeatElapsed = 0;
      sendHeartbeats(core, role, false);
      repeatUrge(core, role);
    }
    tickTransfer(core, role);
    return isDue;
  }

  /** Handles a message from a later term. */
  #meetTerm(message: Message): void {
    const core = this.#core;
    const { type, term, from } = message;
    switch (type) {
      case "pre-vote":
        return;
      case "pre-vote-answer":
        // A granted pre-vote carries a term that has not started yet.
        if (message.reject) becomeFollower(core, term, undefined);
        return;
      case "append":
      case "heartbeat":
      case "snapshot":
        becomeFollower(core, term, from);
        return;
      case "vote":
      case "append-answer":
      case "heartbeat-answer":
      case "vote-answer":
      case "read-index":
      case "read-index-answer":
      case "subscribe":
      case "permit":
      case "stored":
      case "confirm":
      case "confirm-answer":
      case "read-permit":
      case "timeout-now":
      case "recover":
      case "recover-answer":
        becomeFollower(core, term, undefined);
    }
  }

  #dispatch(message: Message, timed: boolean): void {
    const core = this.#core;
    switch (message.type) {
      case "append":
      case "heartbeat":
      case "snapshot":
      case "timeout-now":
        if (core.role.kind !== "leader") this.#obey(message);
        return;
      case "append-answer":
      case "heartbeat-answer":
        this.#hear(message);
        return;
      case "pre-vote":
      case "vote":
        takeTurn(core, message);
        onVoteRequest(core, message);
        return;
      case "pre-vote-answer":
      case "vote-answer":
        onVoteAnswer(core, message);
        return;
      case "read-index":
        onReadIndex(core, message, timed);
        return;
      case "read-index-answer":
        onReadIndexAnswer(core, message);
        return;
      case "subscribe":
        return onSubscribe(core, message.from);
      case "permit":
      case "stored":
        return onDurable(core, message);
      case "confirm":
      case "confirm-answer":
      case "read-permit":
        return onSiteRead(core, message);
      case "recover":
        if (core.role.kind === "leader") onRecover(core, core.role, message);
        return;
      case "recover-answer":
        onRecoverAnswer(core, message);
    }
  }

  /** Handles messages that only the current term's leader may send. */
  #obey(
    message: Extract<Message, { type: "append" | "heartbeat" | "snapshot" | "timeout-now" }>,
  ): void {
    const core = this.#core;
    if (message.type === "timeout-now") {
      if (core.leader === message.from && !core.heldBack) campaign(core, true);
      return;
    }
    const known = core.leader === message.from;
    follow(core, message.from);
    if (!known || message.type === "heartbeat") askToRecover(core, message.from);
    if (message.type === "append") onAppend(core, message);
    else if (message.type === "heartbeat") onHeartbeat(core, message);
    else onSnapshot(core, message);
  }

  /** Handles followers' responses to this leader. */
  #hear(message: Extract<Message, { type: "append-answer" | "heartbeat-answer" }>): void {
    const core = this.#core;
    const { role } = core;
    if (role.kind !== "leader") return;
    if (message.type === "heartbeat-answer") {
      onPromise(core, role, message);
      onReadConfirmed(core, role, message);
      onHeartbeatAnswer(core, role, message);
      return;
    }
    const advanced = onAppendAnswer(core, role, message);
    if (advanced) advanceCommit(core, role);
    if (core.role === role) onTransferProgress(core, role, message.from, advanced);
  }
}
