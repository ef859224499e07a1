import type { NodeId, Raft, SoftState } from "@meridian/consensus";
import type { PeerFrame } from "@meridian/transport";
import type { Tree } from "@meridian/tree";
import type { IWriteTicket } from "@meridian/wire";
import type { Fate, OfferedWrite } from "@meridian/serving";
import { ForwardInbox, type Intake } from "./forward-inbox.ts";
import { ForwardOutbox } from "./forward-outbox.ts";
import { LeaderWrites } from "./leader-writes.ts";
import type { Proposals } from "../proposals/proposals.ts";
import type { PeerOutbox } from "../peers/peer-outbox.ts";
import type { Persister } from "../persister.ts";
import type { Arbiter, ReplicaOptions } from "../replica-options.ts";
import type { TracedEntries } from "../traced-entries.ts";
import type { Turns } from "../turns.ts";
import type { TicketBook } from "./ticket-book.ts";
import { VoidedTickets } from "./voided-tickets.ts";
import { AcceptedWrite, type WriteQueue } from "./write-queue.ts";

/** See `Replica`. */
interface Member {
  readonly soft: SoftState;
  readonly isLeader: boolean;
  readonly arbiter: Arbiter | undefined;
  readonly traced: TracedEntries | undefined;
  isFounded(): boolean;
  readonly isOutdated: boolean;
  wake(): void;
}

/** The parts of a replica that a `WritePath` depends on. */
interface WriteParts {
  readonly raft: Raft;
  readonly proposals: Proposals;
  readonly queue: WriteQueue;
  readonly outbox: PeerOutbox;
  readonly persister: Persister;
  readonly applier: { readonly tree: Tree; readonly tickets: TicketBook };
  readonly turns: Pick<Turns, "run">;
}

/** After so long without a sweep, the process has been paused, and has not read its input. */
const unreadMs = 500;

/** Takes writes to the log: a follower forwards them, and the leader appends them. */
export class WritePath {
  readonly #options: ReplicaOptions;
  readonly #member: Member;
  readonly #parts: WriteParts;
  readonly #leaderWrites: LeaderWrites;
  readonly forwards: ForwardOutbox;
  /** The leader that received the last forward. */
  #forwardedTo: NodeId | undefined;
  readonly #inbox = new ForwardInbox();
  readonly #voided = new VoidedTickets();
  /** When the process was last known to have read its input. */
  #readAtMs: number;

  constructor(options: ReplicaOptions, member: Member, parts: WriteParts) {
    this.#options = options;
    this.#member = member;
    this.#parts = parts;
    this.#leaderWrites = new LeaderWrites(parts.queue, options.timing.appendsMax === 1);
    this.forwards = new ForwardOutbox(parts.queue);
    this.#readAtMs = options.clock.nowMs();
  }

  /**
   * A ticket without a number, if the leader has promised to append writes in its term or never.
   */
  get ticket(): IWriteTicket | undefined {
    const { queue, applier } = this.#parts;
    const { term } = this.#member.soft;
    // The news of an election goes out before the leader's first turn.
    const isOwn = this.#member.isLeader && !this.#member.arbiter && !this.#options.witness;
    if (queue.boundTerm !== term && !isOwn) return undefined;
    const { incarnation } = this.#options;
    const index = applier.tree.appliedIndex;
    return { number: 0, incarnation, term, index, isApplied: false };
  }

  /**
   * Waits until the log shows what became of a write. The leader of the ticket's term first voids
   * the ticket, so that a copy that is still on its way never takes effect.
   */
  fateOf(ticket: IWriteTicket): Promise<Fate> {
    const { raft, applier } = this.#parts;
    const { number, incarnation } = ticket;
    // The soft state follows the core only in the next turn.
    const { role, term } = raft.status();
    const isOwn = role === "leader" && term === ticket.term && this.#member.arbiter === undefined;
    const isOpen = incarnation === this.#options.incarnation && !applier.tickets.resultOf(ticket);
    const isVoided = isOwn && isOpen && this.#voided.add(number, term);
    return applier.tickets.fateOf(ticket, isVoided ? raft.lastIndex : Infinity);
  }

  /** Queues a write, unless its ticket has lapsed. Returns false if too many are pending. */
  submit(write: OfferedWrite): boolean {
    const { ticket } = write;
    const { incarnation } = this.#options;
    if (ticket?.isApplied === true) {
      const applied = this.#parts.applier.tickets.resultOf(ticket);
      write.done(applied === undefined ? { kind: "unknown" } : { kind: "applied", applied });
      return true;
    }
    const isValid =
      !ticket || (ticket.term === this.ticket?.term && ticket.incarnation === incarnation);
    if (!isValid) write.done({ kind: "unavailable" });
    return !isValid || this.#parts.queue.add(new AcceptedWrite(write));
  }

  /**
   * Records that the process is running. Call this several times a second.
   *
   * Suppose the process hangs with a write in its queue. The client hangs up, and another writes a
   * newer value elsewhere. The node must find the end of that connection before it sends the write.
   * That end may follow data, so after a pause the writes wait for two passes over the input.
   */
  onSweep(nowMs: number): void {
    if (nowMs - this.#readAtMs <= unreadMs) {
      this.#readAtMs = nowMs;
      return;
    }
    const { clock } = this.#options;
    const goOn = (): void => {
      this.#readAtMs = clock.nowMs();
      // If every pass of the event loop is as long as a pause, a later turn would wait again.
      this.#parts.turns.run(true);
    };
    clock.defer(() => clock.defer(goOn));
  }

  /** Sends queued writes to the leader, unless the process has just been paused. */
  route({ leader, term }: SoftState, nowMs: number): void {
    if (leader === undefined || nowMs - this.#readAtMs > unreadMs) return;
    if (leader !== this.#options.node) {
      for (let next = this.forwards.next(nowMs); next; next = this.forwards.next(nowMs)) {
        this.#forwardedTo = leader;
        const { outbox, proposals } = this.#parts;
        if (!proposals.isUnguarded) outbox.forward(leader, next);
        else outbox.forward(leader, { ...next, commands: proposals.screened(next.commands) });
        this.#member.traced?.forwarded(next.number, next.traceparents);
      }
      return;
    }
    if (this.#member.arbiter === undefined) this.bind(term);
    if (this.#leaderWrites.propose(term, this.#parts.raft, this.#intake)) this.#member.wake();
  }

  /** Notes the promise of the leader of `term`; see `WriteQueue`. A witness reads no commands. */
  bind(term: number): void {
    if (!this.#options.witness) this.#parts.queue.boundTerm = term;
  }

  /** Handles the forwarded writes in a frame, and the answers to this member's own. */
  onFrame(from: NodeId, frame: PeerFrame): void {
    for (const forward of frame.forwards) {
      const answer = this.#inbox.offer(from, forward, this.#parts.raft.status().term, this.#intake);
      this.#parts.outbox.forwardAnswer(from, answer);
    }
    for (const answer of frame.forwardAnswers) {
      this.forwards.answer(answer, this.#options.clock.nowMs());
      this.#member.traced?.answered(answer.number, answer.accepted ? undefined : "NOT_LEADER");
    }
  }

  /** Resends what a peer may have lost. `isServed` means that it still forwards to this member. */
  onPeerDown(peer: NodeId, isServed: boolean): void {
    if (peer === this.#forwardedTo) this.forwards.resume();
    if (isServed) {
      const answer = this.#inbox.lastAnswer(peer);
      if (answer !== undefined) this.#parts.outbox.forwardAnswer(peer, answer);
    }
  }

  readonly #intake = (commands: readonly Uint8Array[], traces?: readonly string[]): Intake => {
    // A leader accepts no writes while its own disk is stalled or the cluster is not bootstrapped.
    if (!this.#member.isFounded() || this.#parts.persister.stalled) return "overloaded";
    if (this.#member.isOutdated) return "overloaded";
    const { arbiter } = this.#member;
    if (!this.#voided.isEmpty && this.#hasVoided(commands)) {
      const isKept = commands.map((command) => !this.#voided.has(command));
      const kept = commands.filter((_, at) => isKept[at]);
      const keptTraces = traces?.filter((_, at) => isKept[at]);
      return kept.length === 0 ? "accepted" : this.#intake(kept, keptTraces);
    }
    if (arbiter === undefined || !this.#member.isLeader) return this.#append(commands, traces);
    return arbiter.intake(commands, (now) => {
      return this.#append(now, now.length === commands.length ? traces : undefined);
    });
  };

  #hasVoided(commands: readonly Uint8Array[]): boolean {
    this.#voided.reached(this.#member.soft.term);
    return commands.some((command) => this.#voided.has(command));
  }

  #append(commands: readonly Uint8Array[], traceparents?: readonly string[]): Intake {
    const outcome = this.#parts.proposals.propose(commands);
    if (!outcome.accepted) return outcome.reason === "overloaded" ? "overloaded" : "refused";
    this.#member.traced?.proposed(outcome.index, traceparents);
    return "accepted";
  }
}
