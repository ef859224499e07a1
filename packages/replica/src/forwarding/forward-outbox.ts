import { type Forward, type ForwardAnswer, invariant } from "@meridian/transport";
import { firstEpochOf, isOfTerm, termOfEpoch } from "./forward-inbox.ts";
import type { AcceptedWrite, WriteQueue } from "./write-queue.ts";

/** Maximum number of forwards in flight, and maximum size of each. */
const windowMax = 64;
const forwardBytesMax = 512 * 1024;
/**
 * Maximum total size of the forwards in flight. A link fails and drops its queue when twice this
 * amount is buffered.
 */
const windowBytesMax = 8 * 1024 * 1024;
/**
 * Backoff after the leader refuses a forward because it has too much uncommitted data or leadership
 * is changing.
 */
const refusedPauseMs = 20;
/**
 * Time after which a response is considered lost. This happens only with leaders running earlier
 * releases, which do not resend responses after a connection breaks. On a slow link, a large
 * forward takes many seconds.
 */
const answerMaxMs = 60_000;

interface Sent {
  readonly number: number;
  readonly writes: readonly AcceptedWrite[];
  /** Size of the commands. */
  readonly bytes: number;
}

/**
 * The member's side of write forwarding. It sends queued writes to the leader and resends them when
 * necessary. An open connection loses nothing, so the caller must report only broken connections.
 */
export class ForwardOutbox {
  readonly #queue: WriteQueue;
  /** The term of the last restart. */
  #term = 0;
  #epoch = 0;
  #number = 0;
  #window: Sent[] = [];
  #windowBytes = 0;
  #pausedUntilMs = -Infinity;
  /** When the oldest unacknowledged forward was sent, or when the leader last responded. */
  #heardAtMs = 0;

  constructor(queue: WriteQueue) {
    this.#queue = queue;
  }

  /** The next forward, if there are unsent writes and room in the window. */
  next(nowMs: number): Forward | undefined {
    if (this.#window.length > 0 && nowMs - this.#heardAtMs > answerMaxMs) this.resume();
    if (nowMs < this.#pausedUntilMs || this.#isFull) return undefined;
    const writes = this.#queue.takeUnsent(forwardBytesMax, termOfEpoch(this.#epoch, this.#term));
    if (writes.length === 0) return undefined;
    if (this.#window.length === 0) this.#heardAtMs = nowMs;
    this.#number += 1;
    let bytes = 0;
    const commands = writes.map((write) => {
      bytes += write.bytes.byteLength;
      return write.bytes;
    });
    this.#window.push({ number: this.#number, writes, bytes });
    this.#windowBytes += bytes;
    const traceparents = this.#queue.traceparentsOf(writes);
    const forward = { epoch: this.#epoch, number: this.#number, commands };
    return traceparents === undefined ? forward : { ...forward, traceparents };
  }

  /** Handles the leader's response to a forward. */
  answer(answer: ForwardAnswer, nowMs: number): void {
    if (answer.epoch < this.#epoch || !isOfTerm(answer.epoch, this.#term)) return;
    this.#heardAtMs = nowMs;
    if (answer.epoch > this.#epoch) {
      this.#epoch = answer.epoch;
      return this.resume();
    }
    if (answer.accepted) {
      this.#forget(answer.number);
      return;
    }
    this.#pausedUntilMs = nowMs + refusedPauseMs;
    // The responses to earlier forwards were lost, so their writes may have been accepted.
    this.#takeBack((sent) => sent.number < answer.number);
  }

  /**
   * Resends all unanswered writes after messages to or from the leader may have been lost. Accepted
   * writes stay in the leader's log as long as it remains the leader.
   */
  resume(): void {
    this.#pausedUntilMs = -Infinity;
    this.#takeBack(() => true);
  }

  /** Resends all unapplied writes, because the new term's log may not contain them. */
  restart(term: number): void {
    this.#term = term;
    if (!isOfTerm(this.#epoch, term)) this.#epoch = firstEpochOf(term);
    this.#pausedUntilMs = -Infinity;
    this.#beginEpoch();
    this.#queue.resendAll();
    this.#queue.endTickets(term);
  }

  /**
   * Starts a new epoch with all unacknowledged writes, except those that may have been accepted and
   * must not be retried.
   */
  #takeBack(mayBeTaken: (sent: Sent) => boolean): void {
    const unanswered = this.#window;
    this.#beginEpoch();
    for (const sent of unanswered) {
      if (mayBeTaken(sent)) this.#queue.doubt(sent.writes);
    }
    this.#queue.rewind(unanswered.flatMap(({ writes }) => writes));
  }

  #beginEpoch(): void {
    this.#epoch += 1;
    this.#number = 0;
    this.#window = [];
    this.#windowBytes = 0;
  }

  /** Records that the leader has accepted all forwards up to and including `number`. */
  #forget(number: number): void {
    const kept = this.#window.findIndex((sent) => sent.number > number);
    const accepted = this.#window.splice(0, kept < 0 ? this.#window.length : kept);
    for (const { bytes } of accepted) this.#windowBytes -= bytes;
    invariant(
      this.#window.length > 0 || this.#windowBytes === 0,
      "an empty window counts no bytes",
    );
  }

  get #isFull(): boolean {
    return this.#window.length >= windowMax || this.#windowBytes >= windowBytesMax;
  }
}
