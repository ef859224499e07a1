import type { ReadState } from "@meridian/consensus";
import { invariant } from "@meridian/transport";

/** A read that must see everything committed before it arrived. */
interface Barrier {
  readonly deadlineAtMs: number;
  readonly done: (passed: boolean) => void;
}

/** Reads that share a read index. */
interface Round {
  barriers: Barrier[];
  /**
   * Contexts of this round's read index requests, oldest first. A response to any of them suffices.
   */
  readonly contexts: number[];
  askedAtMs: number;
}

/** Maximum number of waiting reads. Further reads are refused immediately. */
const barriersMax = 100_000;
/** Time after which an unanswered round is requested again, since a message may have been lost. */
const retryMs = 500;
/** Maximum number of a round's requests whose responses are still accepted. */
const contextsMax = 16;

/**
 * Implements linearizable reads using the read index (Raft thesis, section 6.4). All reads in one
 * turn share a round, and proceed once the state machine has applied the round's index.
 */
export class ReadBarriers {
  readonly #onProof: (index: number, askedAtMs: number) => void;
  readonly #rounds = new Set<Round>();
  readonly #questions = new Map<number, { readonly round: Round; readonly askedAtMs: number }>();
  readonly #confirmed: { index: number; barriers: Barrier[] }[] = [];
  #arrived: Barrier[] = [];
  #probing = false;
  #isRestarted = false;
  #context: number;
  #count = 0;

  /**
   * Contexts start at `context`, so that responses to an earlier run of this node never match.
   * `onProof` is called for every response, with an index that covers everything committed at the
   * time of the request.
   */
  constructor(context: number, onProof: (index: number, askedAtMs: number) => void) {
    this.#context = context;
    this.#onProof = onProof;
  }

  /** Whether a read, a probe or a new leader is waiting for `flush`. */
  get hasUnasked(): boolean {
    return this.#arrived.length > 0 || this.#probing || this.#isRestarted;
  }

  /**
   * Calls `done(true)` when the read may run, or `done(false)` at the deadline or if too many reads
   * are waiting.
   */
  add(deadlineAtMs: number, done: (passed: boolean) => void): void {
    if (this.#count >= barriersMax) return done(false);
    this.#count += 1;
    this.#arrived.push({ deadlineAtMs, done });
  }

  /** Requests a read index in the next turn, even if no read is waiting, to confirm freshness. */
  probe(): void {
    this.#probing = true;
  }

  /** Called when the leader changes. Pending rounds are requested again in the next turn. */
  restart(): void {
    for (const round of this.#rounds) round.askedAtMs = -Infinity;
    this.#isRestarted = true;
  }

  /** Starts a round for the reads that arrived since the last one, and repeats overdue requests. */
  flush(nowMs: number, ask: (context: number) => void): void {
    this.#isRestarted = false;
    for (const round of this.#rounds) {
      if (nowMs - round.askedAtMs < retryMs) continue;
      if (round.barriers.length > 0) this.#ask(round, nowMs, ask);
      // A round without reads is not repeated, but on a slow link its response is still a proof.
      else if (nowMs - round.askedAtMs >= contextsMax * retryMs) this.#end(round);
    }
    if (this.#arrived.length === 0 && !this.#probing) return;
    const round = { barriers: this.#arrived, contexts: [], askedAtMs: nowMs };
    this.#arrived = [];
    this.#probing = false;
    this.#rounds.add(round);
    this.#ask(round, nowMs, ask);
  }

  /** Handles the core's response. Refused rounds wait until `flush` requests them again. */
  answer(read: ReadState): void {
    const question = this.#questions.get(read.context);
    if (question === undefined || read.index === undefined) return;
    const { round, askedAtMs } = question;
    invariant(this.#rounds.has(round), "a round of reads gets one read index");
    this.#end(round);
    this.#onProof(read.index, askedAtMs);
    if (round.barriers.length === 0) return;
    this.#confirmed.push({ index: read.index, barriers: round.barriers });
    // A map's old hash tables would keep the round in memory for a long time; see `OpenRequests`.
    round.barriers = [];
  }

  /** Releases the reads whose index has been applied. */
  applied(index: number): void {
    for (let first = this.#confirmed[0]; first !== undefined; first = this.#confirmed[0]) {
      if (first.index > index) return;
      this.#confirmed.shift();
      this.#count -= first.barriers.length;
      invariant(this.#count >= 0, "a read passes once");
      for (const barrier of first.barriers) barrier.done(true);
    }
  }

  /** Fails the reads whose deadline has passed. */
  expire(nowMs: number): void {
    const late: Barrier[] = [];
    const keep = (barrier: Barrier): boolean => {
      if (barrier.deadlineAtMs > nowMs) return true;
      late.push(barrier);
      return false;
    };
    this.#arrived = this.#arrived.filter(keep);
    for (const round of this.#rounds) round.barriers = round.barriers.filter(keep);
    for (const round of this.#confirmed) round.barriers = round.barriers.filter(keep);
    this.#count -= late.length;
    invariant(this.#count >= 0, "only a waiting read expires");
    for (const barrier of late) barrier.done(false);
  }

  #ask(round: Round, nowMs: number, ask: (context: number) => void): void {
    this.#context += 1;
    round.askedAtMs = nowMs;
    round.contexts.push(this.#context);
    this.#questions.set(this.#context, { round, askedAtMs: nowMs });
    if (round.contexts.length > contextsMax) this.#questions.delete(round.contexts.shift() ?? 0);
    ask(this.#context);
  }

  #end(round: Round): void {
    this.#rounds.delete(round);
    for (const context of round.contexts) this.#questions.delete(context);
  }
}
