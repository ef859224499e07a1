import {
  type Configuration,
  type Entry,
  membersOf,
  type Message,
  type NodeId,
  type Proposal,
  Raft,
  type Ready,
  type SoftState,
  type Status,
} from "@meridian/consensus";
import { invariant, type PeerTransport, type TakenPosition } from "@meridian/transport";
import type { Command, Tree } from "@meridian/tree";
import { encodeCommand, every, inStep, type Lacking, type OfferedWrite } from "@meridian/serving";
import type { ISettleMark } from "@meridian/wire";
import { Applier } from "./applier.ts";
import { WritePath } from "./forwarding/write-path.ts";
import { departedFrom } from "./membership/member-note.ts";
import { ExpiryProposer } from "./session-expiry/expiry-proposer.ts";
import { answerReports } from "./leader-contact/report-answers.ts";
import { contactMsMax, contactMsMin, LeaderContact } from "./leader-contact/leader-contact.ts";
import { LeaderWatch } from "./leadership/leader-watch.ts";
import { PromiseRecord } from "./leadership/promise-record.ts";
import type { Capacity } from "./health/capacity.ts";
import { DiskPace } from "./health/disk-pace.ts";
import { checkReadable, isOutdated } from "./membership/abilities-note.ts";
import { Proposals } from "./proposals/proposals.ts";
import type { CountedPeers } from "./peers/counted-peers.ts";
import { type LeaderNotice, PeerOutbox } from "./peers/peer-outbox.ts";
import { type DurableBatch, Persister } from "./persister.ts";
import { raftOptions } from "./raft-options.ts";
import { ReadBarriers } from "./read-barriers.ts";
import { ReplicaListeners } from "./replica-listeners.ts";
import type { Arbiter, ReplicaListener, ReplicaOptions } from "./replica-options.ts";
import { SnapshotExchange } from "./snapshots/snapshot-exchange.ts";
import { SoftStateRecorder, softStateOf } from "./soft-state-recorder.ts";
import { TracedEntries } from "./traced-entries.ts";
import { WriteQueue } from "./forwarding/write-queue.ts";
import { type FailoverTimeouts, failoverTimeouts } from "./leadership/failover-timeouts.ts";
import { PeerInput } from "./peers/peer-input.ts";
import { Turns } from "./turns.ts";

/** Interval between checks of deadlines and sessions. */
const periodMs = 250;
/** A check this late means that the process was paused, so client silence is not reliable. */
const stallMs = 1_000;
/** Pause before a write is retried on a full disk. */
const fullDiskPauseMs = 250;
/** Maximum number of entries applied in one turn, which takes a few tens of milliseconds. */
const appliedMax = 1_000;

/**
 * Drives one member of a Raft group. This is the only loop that converts the core's `Ready` into
 * disk writes, messages and tree changes. Inputs are buffered and handled in batches called turns,
 * so that one log write, one fsync and one frame per peer serve everything that arrived meanwhile.
 */
export class Replica {
  readonly #options: ReplicaOptions;
  readonly #raft: Raft;
  readonly #turns: Turns;
  /** Takes what the other members send. */
  readonly input: PeerInput;
  /** Connections to the other members. */
  readonly peers: PeerTransport;
  readonly counted: CountedPeers = new Map();
  /** How long the disk takes to sync the log. */
  readonly diskPace: DiskPace;
  /** Admits commands to the log by their cost. */
  readonly proposals: Proposals;
  readonly #persister: Persister;
  readonly #queue: WriteQueue;
  readonly #writes: WritePath;
  readonly #applier: Applier;
  readonly #outbox: PeerOutbox;
  readonly #barriers: ReadBarriers;
  readonly #exchange: SnapshotExchange;
  readonly #expiry: ExpiryProposer;
  readonly #recorder: SoftStateRecorder;
  readonly #promises: PromiseRecord;
  readonly #watch: LeaderWatch | undefined;
  /** Entries that belong to recorded traces; undefined if tracing is off. */
  readonly traced: TracedEntries | undefined;
  readonly #listeners = new ReplicaListeners();
  readonly #timers: (() => void)[] = [];
  /** The state that the leader and the other members exchange outside the log. */
  readonly contact: LeaderContact;
  /** Log formats that some member may be unable to read. */
  lacking: () => Lacking = () => new Set();
  /** Whether the cluster's bootstrap command is in the log. Writes are held back until then. */
  isFounded: () => boolean = () => true;
  /** Whether `configuration` is outdated. No command is proposed then; see `ClusterAbilities`. */
  isOutdated = false;
  /** The platform's ID, or "" while it is unknown. */
  platform: () => string = () => "";
  /** The arbiter of writes. If undefined, all writes are appended directly to the log. */
  arbiter: Arbiter | undefined;
  /**
   * The configuration at the applied index, or that of a snapshot being installed. It is committed,
   * so it cannot be reverted.
   */
  configuration: Configuration;
  /** The members that were removed from the group, according to `configuration`. */
  departed: readonly NodeId[];
  /** Whether this member leaves the campaigns to others. */
  abstains = false;
  #soft: SoftState;
  #sweptAtMs: number;

  constructor(options: ReplicaOptions) {
    this.#options = options;
    const { storage, clock } = options;
    const fail = (error: unknown): void => this.#fail(error);
    this.#turns = new Turns(options, this.#work.bind(this), fail);
    this.#raft = new Raft(raftOptions(options));
    const status = this.#raft.status();
    checkReadable(status.configuration);
    this.configuration = this.#raft.configurationAt(status.appliedIndex) ?? status.configuration;
    this.departed = departedFrom(this.configuration);
    this.isOutdated =
      this.configuration !== options.configuration && isOutdated(this.configuration);
    this.#soft = softStateOf(status, storage.member.forced !== undefined);
    this.#sweptAtMs = clock.nowMs();
    this.contact = new LeaderContact(options, clock, options.random);
    this.#expiry = this.#newExpiry();
    this.#queue = new WriteQueue(options.limits, () => clock.nowMs());
    this.#outbox = new PeerOutbox(options.relays);
    if (options.timing.followsLink)
      this.#watch = new LeaderWatch(options, this, this.#raft, this.#outbox);
    this.contact.onRoundTrip = (ms) => this.#watch?.suspicion.measured(ms);
    this.#barriers = new ReadBarriers(Math.floor(options.random() * 2 ** 40), (index, askedAtMs) =>
      this.contact.onProof(index, askedAtMs),
    );
    this.diskPace = new DiskPace(clock);
    this.#persister = new Persister(
      storage,
      (batch) => this.#onDurable(batch),
      fail,
      (task) => clock.after(fullDiskPauseMs, task),
      this.diskPace,
    );
    this.traced =
      options.traces &&
      new TracedEntries(options.traces, (entries) => {
        for (const member of this.#others) this.#outbox.traces(member, entries);
      });
    this.#recorder = new SoftStateRecorder(options, fail);
    this.#promises = new PromiseRecord(options, fail);
    this.#exchange = new SnapshotExchange({
      ...options,
      raft: this.#raft,
      peers: () => this.peers,
      contact: this.contact,
      turn: () => this.#turns.run(true),
      wake: () => this.#turns.wake(),
      onFailure: fail,
    });
    this.#applier = this.#newApplier();
    this.proposals = new Proposals(this.#raft, this);
    this.#writes = new WritePath(options, this, {
      raft: this.#raft,
      proposals: this.proposals,
      queue: this.#queue,
      outbox: this.#outbox,
      persister: this.#persister,
      applier: this.#applier,
      turns: this.#turns,
    });
    this.#writes.forwards.restart(this.#soft.term);
    this.input = this.#newInput();
    this.peers = options.connect(this.input);
    this.#timers.push(
      every(clock, options.timing.tickMs, () => clock.defer(() => this.#tick())),
      // After a process pause, read pending input before treating any client or peer as silent.
      inStep(clock, periodMs, () => clock.defer(() => this.#sweep())),
    );
    this.#turns.wake();
  }

  #newInput(): PeerInput {
    return new PeerInput(this, {
      storage: this.#options.storage,
      raft: this.#raft,
      turns: this.#turns,
      outbox: this.#outbox,
      watch: this.#watch,
      queue: this.#queue,
      writes: this.#writes,
      applier: this.#applier,
      exchange: this.#exchange,
      listeners: this.#listeners,
      keepContact: this.#keepContact.bind(this),
    });
  }

  #newExpiry(): ExpiryProposer {
    return new ExpiryProposer({
      clock: this.#options.clock,
      tree: () => this.#applier.tree,
      liveness: this.contact.liveness,
      // A new leader's tree may lack the entry that has cleared a lease's checkpoint.
      term: () =>
        this.isSettled && !this.#applier.restoring && !this.#turns.isIdle
          ? this.#soft.term
          : undefined,
      propose: (command) => this.#expire(command),
    });
  }

  #newApplier(): Applier {
    return new Applier(this.#options, {
      replica: this,
      raft: this.#raft,
      listeners: this.#listeners,
      contact: this.contact,
      queue: this.#queue,
      expiry: this.#expiry,
      exchange: this.#exchange,
      traced: this.traced,
      configure: (index) => this.#configure(index),
      onPause: () => this.#watch?.beforeStall(),
      onRestored: () => {
        this.#writes.forwards.resume();
        this.#turns.wake();
      },
      onFailure: (error) => this.#fail(error),
    });
  }

  /** Name of this member. */
  get node(): NodeId {
    return this.#options.node;
  }

  get tree(): Tree {
    return this.#applier.tree;
  }

  /** See `Applier.appliedBytes`. */
  get appliedBytes(): number {
    return this.#applier.appliedBytes;
  }

  get tickets(): Pick<WritePath, "fateOf"> {
    return this.#writes;
  }

  /** See `WritePath.ticket`. */
  get ticket(): WritePath["ticket"] {
    return this.#writes.ticket;
  }

  get timeouts(): FailoverTimeouts {
    return this.#watch?.timeouts ?? failoverTimeouts(this.#options.timing);
  }

  get unrepeatable(): WriteQueue["unrepeatable"] {
    return this.#queue.unrepeatable;
  }

  get soft(): SoftState {
    return this.#soft;
  }

  get isLeader(): boolean {
    return this.#soft.role === "leader";
  }

  /** Whether this member is the leader, has applied all entries of earlier terms, and may act. */
  get isSettled(): boolean {
    return this.isLeader && this.#applier.appliedTerm === this.#soft.term && !this.isOutdated;
  }

  /** See `ServingNode.isOvertaken`. */
  get isOvertaken(): boolean {
    return this.isLeader && this.#raft.acknowledgedIndex > this.#applier.tree.appliedIndex;
  }

  /** Index of the last entry in the log. */
  get lastIndex(): number {
    return this.#raft.lastIndex;
  }

  /** Whether the disk may still hold data that is no longer allowed in this region. */
  get holdsResidue(): boolean {
    return this.#applier.snapshots.holdsResidue;
  }

  /** Writes all files anew from memory; see `SnapshotTaker.rewrite`. */
  readonly rewrite = (): Promise<void> => this.#applier.snapshots.rewrite();

  /** See `Applier.shortenReplay`. */
  shortenReplay(): Promise<void> | undefined {
    return this.#applier.shortenReplay();
  }

  /** Whether the disk has not completed a write for several seconds. */
  get isDiskFailing(): boolean {
    return this.#persister.isFailing;
  }

  /** Adapts log retention and the write queue's limit to the remaining disk space and memory. */
  fit({ disk, underWayBytesMax }: Capacity): void {
    this.#applier.snapshots.disk = disk;
    this.#queue.narrow(underWayBytesMax, this.#applier.snapshots.isReclaiming);
  }

  /** Sends a report to the leader immediately. */
  report(): void {
    this.#keepContact(0);
    this.#turns.wake(false);
  }

  /** The state of the Raft core, for status pages. */
  status(): Status {
    return this.#raft.status();
  }

  /** Whether this member has learned that it was removed from the group. */
  get isRemoved(): boolean {
    return this.input.isDismissed || this.hasLeft(this.#options.node);
  }

  /** Whether a node was removed from the group. */
  hasLeft(node: NodeId): boolean {
    return this.departed.includes(node);
  }

  /** Appends a configuration, which takes effect immediately and is final once applied. */
  proposeConfiguration(configuration: Configuration): Proposal {
    this.#turns.wake();
    return this.#raft.proposeConfiguration(configuration);
  }

  /** Allows a dormant member to participate in the group. */
  admit(): void {
    this.#turns.isDormant = false;
    this.#turns.wake();
  }

  /** Adds a listener. Listeners are called in the order in which they were added. */
  listen(listener: ReplicaListener, until?: AbortSignal): void {
    this.#listeners.add(listener);
    until?.addEventListener("abort", () => this.#listeners.remove(listener));
  }

  /** Submits a write. Returns false if too many are pending. */
  submit(write: OfferedWrite): boolean {
    if (this.configuration.groups.length > 1) this.#reportClients();
    this.#turns.wake(false);
    return this.#writes.submit(write);
  }

  /** Suggested delay before resubmitting a refused write. */
  get retryAfterMs(): number {
    return this.#queue.retryAfterMs;
  }

  /**
   * Proposes the leader's own command, without retries. Returns its index, which is stable while
   * this member leads, or undefined if it is not the leader or has no room for it now.
   */
  propose(command: Command): number | undefined {
    return this.proposeBytes(encodeCommand(command));
  }

  /**
   * Like `propose`, but atomically proposes encoded commands. Returns the index of the first. See
   * `Proposals.propose` for `heapBytesMax`.
   */
  proposeBytes(
    commands: Uint8Array | readonly Uint8Array[],
    heapBytesMax?: number,
  ): number | undefined {
    if (this.#persister.stalled || this.isOutdated) return undefined;
    const all = commands instanceof Uint8Array ? [commands] : commands;
    const outcome = this.proposals.propose(all, heapBytesMax);
    this.#turns.wake();
    return outcome.accepted ? outcome.index : undefined;
  }

  /** On the leader: notifies all members of how far other regions have persisted this log. */
  spreadTaken(taken: readonly TakenPosition[]): void {
    this.contact.taken = taken;
    this.spread({ taken });
  }

  /** On the leader: sends a notice to all other members. */
  spread(notice: LeaderNotice): void {
    for (const member of this.#others) this.#outbox.unasked(member, notice);
    this.#turns.wake();
  }

  /** Sends marks to all other members; see `Settlement`. */
  spreadMarks(marks: readonly ISettleMark[]): void {
    for (const member of this.#others) this.#outbox.marks(member, marks);
    this.#turns.wake(false);
  }

  get #others(): readonly NodeId[] {
    return membersOf(this.configuration).filter((member) => member !== this.#options.node);
  }

  /** Calls `done` with true once a read is linearizable, or with false at the deadline. */
  barrier(deadlineAtMs: number, done: (passed: boolean) => void): void {
    if (this.configuration.groups.length > 1) this.#reportClients();
    this.#watch?.onRead();
    this.#barriers.add(deadlineAtMs, done);
    this.#turns.wake(false);
  }

  /** See `ClusterView.askSilence`. */
  askSilence(session: number, deadlineAtMs: number, done: (ms: number | undefined) => void): void {
    const askedAtMs = this.#options.clock.nowMs();
    if (this.#turns.isStopped) return done(undefined);
    if (this.isLeader) return done(this.contact.liveness.silenceMs(session, askedAtMs));
    this.contact.questions.add({ session, askedAtMs, deadlineAtMs, done });
    this.#turns.wake();
  }

  /** On a settled leader: the entries that the tree has yet to apply. */
  unapplied(): readonly Entry[] {
    return this.#raft.entriesFrom(this.tree.appliedIndex + 1);
  }

  /** Campaigns now. `byHand`, set for an operator's request, overrides a leadership hold. */
  campaign({ byHand }: { readonly byHand: boolean }): void {
    this.#raft.campaign({ byHand });
    this.#turns.wake();
  }

  /** Starts a leadership transfer. The result only indicates whether it started. */
  transferLeadership(to: NodeId): string {
    this.#turns.wake();
    return this.#raft.transferLeadership(to);
  }

  /** Gives up the lead, if this member has it. */
  stepDown(): void {
    this.#raft.stepDown();
    this.#turns.wake();
  }

  /** Schedules a turn; see `Turns.wake`. */
  wake(isDue: boolean = true): void {
    this.#turns.wake(isDue);
  }

  /** Stops the loop. The storage stays open and belongs to the caller. */
  stop(): void {
    this.#turns.isStopped = true;
    this.#persister.stop();
    this.#applier.stop();
    this.#promises.stop();
    this.#watch?.stop();
    for (const cancel of this.#timers) cancel();
    this.peers.close();
    this.#exchange.stop();
    this.#queue.expire(Infinity);
    this.#barriers.expire(Infinity);
    this.contact.sweepQuestions(Infinity);
  }

  #tick(): void {
    if (this.#turns.isIdle || this.input.isDismissed) return;
    this.#outbox.tick();
    const beats = this.#raft.tick(this.contact.lease.nowMs());
    if (beats) this.#keepContact(contactMsMin);
    this.#watch?.tick(beats);
    this.#turns.run(beats);
  }

  #work(isDue: boolean): void {
    const hasInput = isDue || this.#queue.hasUnsent || this.#barriers.hasUnasked;
    this.#listeners.isUnusual ||= isDue;
    if (hasInput) {
      const nowMs = this.#options.clock.nowMs();
      this.#writes.route(this.#soft, nowMs);
      this.#barriers.flush(nowMs, (id) => this.#raft.readIndex(id, this.contact.lease.nowMs()));
      this.#applier.goOn();
    }
    let ready = this.#raft.ready();
    // Most ticks and acknowledgements only update counters; sweeps handle what is overdue.
    if (ready === undefined && !hasInput && this.#outbox.isEmpty) return;
    const turnEnd = this.#applier.tree.appliedIndex + appliedMax;
    for (; ready !== undefined; ready = this.#raft.ready()) {
      this.#handle(ready);
      if (this.#applier.tree.appliedIndex >= turnEnd) break;
    }
    if (ready !== undefined) this.#turns.wake();
    // Before a cluster is bootstrapped, a read would miss its initial nodes.
    const isReadable = !this.#applier.restoring && this.#applier.tree.cluster !== "";
    if (isReadable) this.#barriers.applied(this.#applier.tree.appliedIndex);
    if (this.contact.questions.hasNew) this.#keepContact(0);
    answerReports(this, this.#raft, this.#outbox, this.#options.timing);
    // Send the responses that writes are waiting for ahead of commit updates.
    if (this.#outbox.isPressing) this.#outbox.flush(this.peers);
    this.#listeners.endTurn();
    this.#outbox.flush(this.peers);
  }

  /** Proposes expirations, and reports expired sessions to the listeners. */
  #expire(command: Command): number | undefined {
    if (this.arbiter?.permits(command) === false) return undefined;
    const index = this.propose(command);
    const { operation } = command;
    if (index === undefined || operation.kind !== "expire-sessions") return index;
    for (const listener of this.#listeners.all) listener.onExpired?.(operation.sessions.length);
    return index;
  }

  #handle(ready: Ready): void {
    const { soft, committed, reads, persist } = ready;
    this.#listeners.hasNews ||= committed.length + reads.length > 0;
    if (soft !== undefined) this.#onSoftState(soft);
    for (const message of ready.send) this.#send(message);
    if (persist?.reset !== undefined) this.#exchange.taken(persist.reset.index);
    if (persist?.reset !== undefined) this.#configure(persist.reset.index);
    if (persist !== undefined) this.#persister.push(persist);
    for (const read of reads) this.#barriers.answer(read);
    this.traced?.committed(committed.at(-1)?.index ?? 0);
    if (committed.length > 0) this.#applier.apply(committed);
  }

  /** Whether the group has committed entries, and this member none. It must win no election. */
  get #isEmptyJoiner(): boolean {
    return this.#options.storage.member.isJoiner === true && this.#raft.lastIndex === 0;
  }

  #send(message: Message): void {
    if ((message.type === "pre-vote" || message.type === "vote") && this.#isEmptyJoiner) return;
    if (message.type === "heartbeat") {
      this.#outbox.message({ ...message, logTerm: this.#raft.termAt(message.commit) });
    } else if (message.type !== "snapshot") this.#outbox.message(this.#promises.covered(message));
    else void this.#exchange.send(message.to, message.mark, this.#soft.term);
  }

  #onDurable(batch: DurableBatch): void {
    this.#raft.persisted(batch.mark);
    this.traced?.stored(batch.mark.index);
    for (const message of batch.send) this.#send(message);
    if (batch.reset) void this.#applier.restore();
    this.#turns.goOn(true);
  }

  /** Adopts the configuration at an index, unless a newer snapshot has taken its place. */
  #configure(index: number): void {
    this.#listeners.isUnusual = true;
    const configuration = this.#raft.configurationAt(index) ?? this.configuration;
    if (configuration === this.configuration) return;
    this.configuration = configuration;
    this.departed = departedFrom(configuration);
    this.isOutdated = configuration !== this.#options.configuration && isOutdated(configuration);
  }

  #onSoftState(soft: SoftState): void {
    const before = this.#soft;
    invariant(soft.term >= before.term, "the term of a member never decreases");
    this.#soft = soft;
    this.#listeners.isUnusual = true;
    if (soft.term !== before.term || soft.role !== before.role) this.#outbox.restart(soft);
    if (soft.term !== before.term) this.traced?.restart();
    // A term has one leader and one log. Within a term, accepted writes stay in the log and
    // in-flight writes arrive, even if this member briefly loses contact with the leader.
    if (soft.term !== before.term) this.#writes.forwards.restart(soft.term);
    if (soft.leader !== before.leader || soft.term !== before.term) this.#barriers.restart();
    if (soft.term !== before.term && soft.role !== "follower") this.contact.onCampaign();
    this.contact.lead(soft.role === "leader");
    if (soft.leader !== before.leader) this.#keepContact(0);
    if (soft.leader !== before.leader) this.#watch?.onLeader(before.leader);
    this.#recorder.changed(before, soft);
    for (const listener of this.#listeners.all) listener.onSoftState?.(soft);
  }

  /** Confirms leadership on the leader; on a follower, confirms that the leader is reachable. */
  #keepContact(againMs: number): void {
    const { leader } = this.#soft;
    if (leader === undefined || this.isRemoved || !this.contact.isDue(againMs)) return;
    if (leader === this.#options.node) this.#barriers.probe();
    else this.#outbox.liveness(leader, this.contact.report(this.#applier.tree.appliedIndex));
  }

  /** See `Raft.reportClients`. */
  #reportClients(): void {
    if (!this.isLeader) this.#raft.reportClients();
  }

  #sweep(): void {
    const nowMs = this.#options.clock.nowMs();
    this.#writes.onSweep(nowMs);
    if (this.#turns.isIdle) return;
    const pauseMs = nowMs - this.#sweptAtMs;
    if (pauseMs > stallMs) this.contact.liveness.paused(pauseMs, nowMs);
    this.#sweptAtMs = nowMs;
    this.#queue.expire(nowMs);
    // The lines of other nodes are about to end, and would leave these writes in doubt.
    if (this.contact.silenceMs >= (this.#options.limits.leaderlessMaxMs ?? Infinity))
      this.#queue.endTickets(Infinity);
    this.#queue.giveUpOutlived(this.#soft.term, nowMs - this.contact.silenceMs);
    this.#barriers.expire(nowMs);
    this.contact.onSweep(nowMs, this.#raft.confirmedMs);
    if (this.configuration.groups.length > 1 && this.#options.isWatched?.()) this.#reportClients();
    this.#expiry.run();
    this.#persister.check();
    this.diskPace.check(nowMs);
    this.#raft.reportStalled(this.#persister.isFailing || this.abstains);
    for (const listener of this.#listeners.all) listener.onSweep?.();
    this.#applier.sweep(this.#persister.stalled);
    this.#keepContact(contactMsMax);
    this.#turns.wake();
  }

  #fail(error: unknown): void {
    if (this.#turns.isStopped) return;
    this.stop();
    this.#options.fatal(error instanceof Error ? error : new Error(String(error)));
  }
}
