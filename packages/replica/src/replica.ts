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
import { StorageError } from "@meridian/storage";
import type {
  OutgoingSnapshot,
  PeerFrame,
  PeerHandler,
  PeerTransport,
  TakenPosition,
} from "@meridian/transport";
import type { Command, Lacking, Tree } from "@meridian/tree";
import {
  crash,
  decodeCommand,
  encodeCommand,
  every,
  inStep,
  invariant,
  type OfferedWrite,
} from "@meridian/serving";
import { ForwardInbox, type Intake } from "./forwarding/forward-inbox.ts";
import { ForwardOutbox } from "./forwarding/forward-outbox.ts";
import { ExpiryProposer } from "./session-expiry/expiry-proposer.ts";
import { contactMsMax, contactMsMin, LeaderContact } from "./leader-contact/leader-contact.ts";
import type { Capacity } from "./health/capacity.ts";
import { checkReadable } from "./membership/abilities-note.ts";
import { departedFrom } from "./membership/member-note.ts";
import { LeaderWrites } from "./forwarding/leader-writes.ts";
import { permittedCommands } from "./forwarding/permitted-commands.ts";
import { isRoutine } from "./peers/routine-frame.ts";
import { PeerOutbox } from "./peers/peer-outbox.ts";
import { type DurableBatch, Persister } from "./persister.ts";
import { configurationCodec, raftOptions } from "./raft-options.ts";
import { ReadBarriers } from "./read-barriers.ts";
import { ReplicaListeners } from "./replica-listeners.ts";
import type { Arbiter, ReplicaListener, ReplicaOptions } from "./replica-options.ts";
import { type SnapshotAnswer, SnapshotExchange } from "./snapshots/snapshot-exchange.ts";
import { restoreTree } from "./snapshots/restore-tree.ts";
import { type AppliedLog, SnapshotTaker } from "./snapshots/snapshot-taker.ts";
import { SoftStateRecorder, softStateOf } from "./soft-state-recorder.ts";
import { TracedEntries } from "./traced-entries.ts";
import { PendingWrite, WriteQueue } from "./forwarding/write-queue.ts";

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
export class Replica implements PeerHandler {
  readonly #options: ReplicaOptions;
  readonly #raft: Raft;
  /** Connections to the other members. */
  readonly peers: PeerTransport;
  readonly #persister: Persister;
  readonly #queue: WriteQueue;
  readonly #leaderWrites: LeaderWrites;
  readonly #forwards: ForwardOutbox;
  /** The leader that received the last forward. */
  #forwardedTo: NodeId | undefined;
  readonly #inbox = new ForwardInbox();
  readonly #outbox: PeerOutbox;
  readonly #barriers: ReadBarriers;
  readonly #snapshots: SnapshotTaker;
  readonly #exchange: SnapshotExchange;
  readonly #applied: AppliedLog;
  readonly #expiry: ExpiryProposer;
  readonly #recorder: SoftStateRecorder;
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
  /** The platform's ID, or "" while it is unknown. */
  platform: () => string = () => "";
  /** The arbiter of writes. If undefined, all writes are appended directly to the log. */
  arbiter: Arbiter | undefined;
  /** Size of the entries applied since startup. */
  appliedBytes = 0;
  /**
   * The configuration at the applied index, or that of a snapshot being installed. It is committed,
   * so it cannot be reverted.
   */
  configuration: Configuration;
  /** The members that were removed from the group, according to `configuration`. */
  departed: readonly NodeId[];
  #tree: Tree;
  #soft: SoftState;
  #sweptAtMs: number;
  /** Term of the newest applied entry. */
  #appliedTerm = 0;
  #committed: Entry[] = [];
  #restoring = false;
  #scheduled = false;
  /** Whether the scheduled turn must run even if the core has nothing to do. */
  #isDue = false;
  #working = false;
  #dormant: boolean;
  #stopped = false;
  #isDismissed = false;

  constructor(options: ReplicaOptions) {
    this.#options = options;
    this.#dormant = options.dormant;
    const { storage, clock } = options;
    const fail = (error: unknown): void => this.#fail(error);
    this.#tree = options.tree;
    this.#raft = new Raft(raftOptions(options));
    const status = this.#raft.status();
    checkReadable(status.configuration);
    this.configuration = this.#raft.configurationAt(status.appliedIndex) ?? status.configuration;
    this.departed = departedFrom(this.configuration);
    this.#soft = softStateOf(status, storage.member.forced !== undefined);
    this.#sweptAtMs = clock.nowMs();
    this.contact = new LeaderContact(options, clock, options.random);
    this.#expiry = new ExpiryProposer({
      clock,
      tree: () => this.#tree,
      liveness: this.contact.liveness,
      lacking: () => this.lacking(),
      term: () =>
        this.isLeader && !this.#restoring && !this.#idle() ? this.#soft.term : undefined,
      propose: (command) => this.#expire(command),
    });
    this.#queue = new WriteQueue(options.limits, () => clock.nowMs());
    this.#leaderWrites = new LeaderWrites(this.#queue, options.timing.appendsMax === 1);
    this.#outbox = new PeerOutbox(options.relays);
    this.#forwards = new ForwardOutbox(this.#queue);
    this.#forwards.restart(this.#soft.term);
    this.#barriers = new ReadBarriers(Math.floor(options.random() * 2 ** 40), (index, askedAtMs) =>
      this.contact.onProof(index, askedAtMs),
    );
    this.#persister = new Persister(
      storage,
      (batch) => this.#onDurable(batch),
      fail,
      (task) => clock.after(fullDiskPauseMs, task),
    );
    this.traced =
      options.traces &&
      new TracedEntries(options.traces, (entries) => {
        for (const member of this.#others) this.#outbox.traces(member, entries);
      });
    this.#recorder = new SoftStateRecorder(options, fail);
    this.#snapshots = new SnapshotTaker(options, () => this.#tree, fail);
    this.#exchange = new SnapshotExchange({
      ...options,
      raft: this.#raft,
      peers: () => this.peers,
      turn: () => this.#turn(true),
      wake: () => this.wake(),
      onFailure: fail,
    });
    this.#applied = {
      configurationAt: (index) => this.#raft.configurationAt(index),
      termAt: (index) => this.#raft.termAt(index),
      catchingUp: () => this.#exchange.catchingUp(),
    };
    this.peers = options.connect(this);
    this.#timers.push(
      every(clock, options.timing.tickMs, () => clock.defer(() => this.#tick())),
      // After a process pause, read pending input before treating any client or peer as silent.
      inStep(clock, periodMs, () => clock.defer(() => this.#sweep())),
    );
    this.wake();
  }

  /** Name of this member. */
  get node(): NodeId {
    return this.#options.node;
  }

  get tree(): Tree {
    return this.#tree;
  }

  get soft(): SoftState {
    return this.#soft;
  }

  get isLeader(): boolean {
    return this.#soft.role === "leader";
  }

  /** Whether this member is the leader and has applied all entries from earlier terms. */
  get isSettled(): boolean {
    return this.isLeader && this.#appliedTerm === this.#soft.term;
  }

  /** Index of the last entry in the log. */
  get lastIndex(): number {
    return this.#raft.lastIndex;
  }

  /** Whether the disk may still hold data that is no longer allowed in this region. */
  get holdsResidue(): boolean {
    return this.#snapshots.holdsResidue;
  }

  /** Writes all files anew from memory; see `SnapshotTaker.rewrite`. */
  readonly rewrite = (): Promise<void> => this.#snapshots.rewrite();

  /** Whether the disk has not completed a write for several seconds. */
  get isDiskFailing(): boolean {
    return this.#persister.isFailing;
  }

  /** Adapts log retention and the write queue's limit to the remaining disk space and memory. */
  fit({ disk, underWayBytesMax }: Capacity): void {
    this.#snapshots.disk = disk;
    this.#queue.narrow(underWayBytesMax, this.#snapshots.isReclaiming);
  }

  /** Sends a report to the leader immediately. */
  report(): void {
    this.#keepContact(0);
    this.wake(false);
  }

  /** The state of the Raft core, for status pages. */
  status(): Status {
    return this.#raft.status();
  }

  /** Whether this member has learned that it was removed from the group. */
  get isRemoved(): boolean {
    return this.#isDismissed || this.hasLeft(this.#options.node);
  }

  /** Whether a node was removed from the group. */
  hasLeft(node: NodeId): boolean {
    return this.departed.includes(node);
  }

  /** Appends a configuration, which takes effect immediately and is final once applied. */
  proposeConfiguration(configuration: Configuration): Proposal {
    this.wake();
    return this.#raft.proposeConfiguration(configuration);
  }

  /** Allows a dormant member to participate in the group. */
  admit(): void {
    this.#dormant = false;
    this.wake();
  }

  /** Adds a listener. Listeners are called in the order in which they were added. */
  listen(listener: ReplicaListener): void {
    this.#listeners.add(listener);
  }

  /** Submits a write. Returns false if too many are pending. */
  submit(write: OfferedWrite): boolean {
    this.wake(false);
    return this.#queue.add(new PendingWrite(write));
  }

  /** Suggested delay before resubmitting a refused write. */
  get retryAfterMs(): number {
    return this.#queue.retryAfterMs;
  }

  /**
   * Proposes the leader's own command, without retries. Returns its index, which is stable while
   * this member leads, or undefined if it is not the leader or has too much uncommitted data.
   */
  propose(command: Command): number | undefined {
    return this.proposeBytes(encodeCommand(command, this.lacking()));
  }

  /** Like `propose`, but atomically proposes encoded commands. Returns the index of the first. */
  proposeBytes(...commands: readonly Uint8Array[]): number | undefined {
    if (this.#persister.stalled) return undefined;
    const outcome = this.#raft.propose(permittedCommands(commands, this.#tree, this.lacking()));
    this.wake();
    return outcome.accepted ? outcome.index : undefined;
  }

  /** On the leader: notifies all members of how far other regions have persisted this log. */
  spreadTaken(taken: readonly TakenPosition[]): void {
    this.contact.taken = taken;
    for (const member of this.#others) this.#outbox.taken(member, taken);
    this.wake();
  }

  get #others(): readonly NodeId[] {
    return membersOf(this.configuration).filter((member) => member !== this.#options.node);
  }

  /** Calls `done` with true once a read is linearizable, or with false at the deadline. */
  barrier(deadlineAtMs: number, done: (passed: boolean) => void): void {
    this.#barriers.add(deadlineAtMs, done);
    this.wake(false);
  }

  /** See `ClusterView.askSilence`. */
  askSilence(session: number, deadlineAtMs: number, done: (ms: number | undefined) => void): void {
    const askedAtMs = this.#options.clock.nowMs();
    if (this.#stopped) return done(undefined);
    if (this.isLeader) return done(this.contact.liveness.silenceMs(session, askedAtMs));
    this.contact.questions.add({ session, askedAtMs, deadlineAtMs, done });
    this.wake();
  }

  /** Campaigns now. `byHand`, set for an operator's request, overrides a leadership hold. */
  campaign({ byHand }: { readonly byHand: boolean }): void {
    this.#raft.campaign({ byHand });
    this.wake();
  }

  /** Starts a leadership transfer. The result only indicates whether it started. */
  transferLeadership(to: NodeId): string {
    this.wake();
    return this.#raft.transferLeadership(to);
  }

  onFrame(from: NodeId, frame: PeerFrame): void {
    if (this.#idle()) return;
    this.#outbox.receive(from, frame.messages, (message) => this.#step(message));
    if (this.#idle()) return;
    if (frame.messages.some(({ type }) => type === "heartbeat")) this.#keepContact(contactMsMin);
    for (const forward of frame.forwards) {
      const answer = this.#inbox.offer(from, forward, this.#raft.status().term, this.#intake);
      this.#outbox.forwardAnswer(from, answer);
    }
    for (const answer of frame.forwardAnswers) {
      this.#forwards.answer(answer, this.#options.clock.nowMs());
      this.traced?.answered(answer.number, answer.accepted ? undefined : "NOT_LEADER");
    }
    if (frame.traces !== undefined) this.traced?.hear(frame.traces, this.#tree.appliedIndex);
    if (frame.liveness !== undefined) this.contact.hear(from, frame.liveness);
    if (frame.livenessAnswer !== undefined && from === this.#soft.leader) {
      this.contact.onAnswer(frame.livenessAnswer);
    }
    // A turn is deferred only to batch input, and a lone entry has nothing to wait for.
    const isAlone = this.#raft.lastIndex - this.#tree.appliedIndex <= 1 && !this.#queue.hasUnsent;
    if (isRoutine(frame)) this.#goOn(isAlone);
    else this.wake();
  }

  /** Handles a peer's report that this member was removed while it was offline. */
  onDismissed(): void {
    this.#isDismissed = true;
    this.wake();
  }

  birthOf(peer: NodeId): string | undefined {
    return this.#options.storage.acquaintances.get(peer);
  }

  onSuperseded(peer: NodeId): void {
    for (const listener of this.#listeners.all) listener.onSuperseded?.(peer);
  }

  onPeerDown(peer: NodeId, isGone: boolean): void {
    if (this.#idle()) return;
    if (isGone) this.#raft.reportGone(peer);
    for (const lost of this.#outbox.lose(peer)) this.#raft.reportUnreachable(lost);
    if (peer === this.#forwardedTo) this.#forwards.resume();
    if (this.isLeader && !isGone && !this.hasLeft(peer)) {
      const answer = this.#inbox.lastAnswer(peer);
      if (answer !== undefined) this.#outbox.forwardAnswer(peer, answer);
    }
    this.wake();
  }

  /** Resumes messages to a peer immediately when it reconnects. */
  onPeerBack(peer: NodeId): void {
    this.peers.retry(peer);
    this.#raft.reportReachable(peer);
    this.wake();
  }

  async onSnapshot(from: NodeId, snapshot: OutgoingSnapshot): Promise<SnapshotAnswer> {
    if (this.#dormant) return { installed: false, reason: "not admitted yet" };
    return this.#exchange.receive(from, snapshot);
  }

  /** Schedules a turn. Unless `isDue` is set, it is skipped if there is no work to do. */
  wake(isDue: boolean = true): void {
    this.#isDue ||= isDue;
    if (this.#scheduled || this.#idle()) return;
    this.#scheduled = true;
    this.#options.clock.defer(() => this.#turn(false));
  }

  /** Stops the loop. The storage stays open and belongs to the caller. */
  stop(): void {
    this.#stopped = true;
    this.#persister.stop();
    this.#snapshots.stop();
    for (const cancel of this.#timers) cancel();
    this.peers.close();
    this.#exchange.stop();
    this.#queue.expire(Infinity);
    this.#barriers.expire(Infinity);
    this.contact.sweepQuestions(Infinity);
  }

  /** Whether the member is stopped or not yet admitted. */
  #idle(): boolean {
    return this.#dormant || this.#stopped;
  }

  /** Steps the core. A heartbeat that commits past the end of the log reveals stale data. */
  #step(message: Message): void {
    if (this.#dormant) return;
    if (message.type === "append") this.contact.firstCommit ??= message.commit;
    const isAhead = message.type === "heartbeat" && message.commit > this.#raft.lastIndex;
    if (!isAhead || message.to !== this.node) return this.#raft.step(message);
    const { term, recovering } = this.#raft.status();
    if (recovering || message.term < term) return this.#raft.step(message);
    this.#dormant = true;
    for (const listener of this.#listeners.all) listener.onStale?.(message.from);
  }

  #tick(): void {
    if (this.#idle() || this.#isDismissed) return;
    this.#outbox.tick();
    const beats = this.#raft.tick(this.contact.lease.nowMs());
    if (beats) this.#keepContact(contactMsMin);
    this.#turn(beats);
  }

  /** Runs a turn. Damage to an entry that has yet to be applied stops the member. */
  #turn(isDue: boolean): void {
    this.#scheduled = false;
    this.#isDue ||= isDue;
    if (this.#idle()) return;
    invariant(!this.#working, "a turn ends before the next one begins");
    this.#working = true;
    try {
      this.#work();
    } catch (error) {
      // The core or the tree is partly updated, so crash rather than let a caller catch the error.
      if (!(error instanceof StorageError)) crash(error);
      this.#fail(error);
    } finally {
      this.#working = false;
    }
  }

  #work(): void {
    const hasInput = this.#isDue || this.#queue.hasUnsent || this.#barriers.hasUnasked;
    this.#listeners.isUnusual ||= this.#isDue;
    this.#isDue = false;
    if (hasInput) {
      const nowMs = this.#options.clock.nowMs();
      this.#routeWrites(nowMs);
      this.#barriers.flush(nowMs, (id) => this.#raft.readIndex(id, this.contact.lease.nowMs()));
    }
    let ready = this.#raft.ready();
    // Most ticks and acknowledgements only update counters; sweeps handle what is overdue.
    if (ready === undefined && !hasInput && this.#outbox.isEmpty) return;
    const turnEnd = this.#tree.appliedIndex + appliedMax;
    for (; ready !== undefined; ready = this.#raft.ready()) {
      this.#handle(ready);
      if (this.#tree.appliedIndex >= turnEnd) break;
    }
    if (ready !== undefined) this.wake();
    // Before a cluster is bootstrapped, a read would miss its initial nodes.
    const isReadable = !this.#restoring && this.#tree.cluster !== "";
    if (isReadable) this.#barriers.applied(this.#tree.appliedIndex);
    if (this.contact.questions.hasNew) this.#keepContact(0);
    this.#answerReports();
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

  /** Sends queued writes to the leader. */
  #routeWrites(nowMs: number): void {
    const { leader } = this.#soft;
    if (leader === undefined) return;
    if (leader !== this.#options.node) {
      for (let next = this.#forwards.next(nowMs); next; next = this.#forwards.next(nowMs)) {
        this.#forwardedTo = leader;
        this.#outbox.forward(leader, next);
        this.traced?.forwarded(next.number, next.traceparents);
      }
      return;
    }
    if (this.#leaderWrites.propose(this.#soft.term, this.#raft, this.#intake)) this.wake();
  }

  readonly #intake = (commands: readonly Uint8Array[], traces?: readonly string[]): Intake => {
    // A leader accepts no writes while its own disk is stalled or the cluster is not bootstrapped.
    if (!this.isFounded() || this.#persister.stalled) return "overloaded";
    if (this.arbiter === undefined || !this.isLeader) return this.#append(commands, traces);
    return this.arbiter.intake(commands, (now) => {
      return this.#append(now, now.length === commands.length ? traces : undefined);
    });
  };

  #append(commands: readonly Uint8Array[], traceparents?: readonly string[]): Intake {
    const outcome = this.#raft.propose(permittedCommands(commands, this.#tree, this.lacking()));
    if (!outcome.accepted) return outcome.reason === "overloaded" ? "overloaded" : "refused";
    this.traced?.proposed(outcome.index, traceparents);
    return "accepted";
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
    if (this.#restoring) this.#committed.push(...committed);
    else if (committed.length > 0) this.#apply(committed);
  }

  #send(message: Message): void {
    if (message.type !== "snapshot") this.#outbox.message(message);
    else void this.#exchange.send(message.to, message.mark, this.#soft.term);
  }

  #onDurable(batch: DurableBatch): void {
    this.#raft.persisted(batch.mark);
    this.traced?.stored(batch.mark.index);
    for (const message of batch.send) this.#send(message);
    if (batch.reset) void this.#restore();
    this.#goOn(true);
  }

  /** Runs a turn. `isPrompt` saves a pass of the event loop, unless other input waits already. */
  #goOn(isPrompt: boolean): void {
    if (!isPrompt || this.#scheduled || this.#working) this.wake(false);
    else this.#turn(false);
  }

  /** Restores the tree from a snapshot that was installed from the leader. */
  async #restore(): Promise<void> {
    const { storage, witness, log } = this.#options;
    const mark = storage.log.snapshot();
    if (mark === undefined) return;
    this.#restoring = true;
    try {
      if (witness) this.#tree.skip(mark.index);
      else this.#tree = await restoreTree(storage, this.#options.clock, this.#tree);
    } catch (error) {
      return this.#fail(error);
    }
    this.#restoring = false;
    if (this.#stopped) return;
    log.info({ index: mark.index, term: mark.term }, "snapshot installed");
    this.#raft.applied(mark.index);
    const committed = this.#committed.filter((entry) => entry.index > mark.index);
    this.#committed = [];
    this.#exchange.restored();
    for (const listener of this.#listeners.all) listener.onRestored?.();
    if (committed.length > 0) this.#apply(committed);
    // Some pending writes may be included in the snapshot without this member seeing them applied,
    // so fail them and let the clients retry. Resending them all could fill the log and make this
    // member fall behind repeatedly.
    this.#queue.expire(Infinity);
    this.#forwards.resume();
    this.wake();
  }

  #apply(entries: readonly Entry[]): void {
    let index = 0;
    let bytes = 0;
    this.#listeners.isUnusual ||= this.#tree.cluster === "";
    for (const entry of entries) {
      index = entry.index;
      invariant(
        index === this.#tree.appliedIndex + 1,
        "entries are applied in order, without gaps",
      );
      bytes += entry.data.byteLength;
      this.#appliedTerm = entry.term;
      if (entry.kind === "configuration") checkReadable(configurationCodec.decode(entry.data));
      if (entry.kind !== "command" || this.#options.witness) {
        this.#tree.skip(index);
        if (entry.kind !== "command") this.#configure(index);
        continue;
      }
      const command = decodeCommand(entry.data);
      const applied =
        this.traced?.apply(entry, this.isLeader, this.#tree, command) ??
        this.#tree.apply(index, entry.term, command);
      for (const session of applied.endedSessions) this.contact.liveness.forget(session);
      this.#listeners.applied(index, applied);
      this.#queue.applied(command, applied);
    }
    invariant(index <= this.#raft.commitIndex, "only committed entries are applied");
    this.#raft.applied(index);
    this.appliedBytes += bytes;
    this.#expiry.applied(index);
    this.#snapshots.consider(this.#applied, this.contact.safeIndex, bytes);
  }

  /** Adopts the configuration at an index, unless a newer snapshot has taken its place. */
  #configure(index: number): void {
    this.#listeners.isUnusual = true;
    const configuration = this.#raft.configurationAt(index) ?? this.configuration;
    if (configuration !== this.configuration) this.departed = departedFrom(configuration);
    this.configuration = configuration;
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
    if (soft.term !== before.term) this.#forwards.restart(soft.term);
    if (soft.leader !== before.leader || soft.term !== before.term) this.#barriers.restart();
    this.contact.lead(soft.role === "leader");
    if (soft.leader !== before.leader) this.#keepContact(0);
    this.#recorder.changed(before, soft);
    for (const listener of this.#listeners.all) listener.onSoftState?.(soft);
  }

  /** Confirms leadership on the leader; on a follower, confirms that the leader is reachable. */
  #keepContact(againMs: number): void {
    const { leader } = this.#soft;
    if (leader === undefined || this.isRemoved || !this.contact.isDue(againMs)) return;
    if (leader === this.#options.node) this.#barriers.probe();
    else this.#outbox.liveness(leader, this.contact.report(this.#tree.appliedIndex));
  }

  /** Responds to reports with the newest proof. A removed member notices the lack of a response. */
  #answerReports(): void {
    for (const [from, report] of this.contact.takeReports()) {
      if (!this.isLeader || this.hasLeft(from)) continue;
      const exists = (session: number): boolean => this.#tree.session(session) !== undefined;
      const answer = this.contact.answerTo(from, report, this.#raft.status().safeIndex, exists);
      this.#outbox.livenessAnswer(from, answer);
    }
  }

  #sweep(): void {
    if (this.#idle()) return;
    const nowMs = this.#options.clock.nowMs();
    const pauseMs = nowMs - this.#sweptAtMs;
    if (pauseMs > stallMs) this.contact.liveness.paused(pauseMs, nowMs);
    this.#sweptAtMs = nowMs;
    this.#queue.expire(nowMs);
    this.#barriers.expire(nowMs);
    this.contact.onSweep(nowMs);
    this.#expiry.run();
    this.#persister.check();
    this.#raft.reportStalled(this.#persister.isFailing);
    for (const listener of this.#listeners.all) listener.onSweep?.();
    const { stalled } = this.#persister;
    if (!this.#restoring) this.#snapshots.sweep(this.#applied, this.contact.safeIndex, stalled);
    this.#keepContact(contactMsMax);
    this.wake();
  }

  #fail(error: unknown): void {
    if (this.#stopped) return;
    this.stop();
    this.#options.fatal(error instanceof Error ? error : new Error(String(error)));
  }
}
