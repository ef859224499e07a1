import type { NodeId } from "../log/entry.ts";

/**
 * A pending read at the leader. `from` is the member that forwarded it, or undefined for a local
 * read.
 */
export interface ReadRequest {
  readonly from: NodeId | undefined;
  readonly context: number;
}

/** A batch of reads confirmed by a single round of heartbeats. */
export interface ReadRound {
  readonly number: number;
  /** The `acknowledgedIndex` when the round began. */
  readonly index: number;
  readonly requests: readonly ReadRequest[];
}

/** Maximum number of concurrent rounds. Further requests wait for the next round. */
const roundsMax = 4;

/**
 * The leader's pending reads. The leader responds to a read with its read index once a quorum has
 * confirmed its leadership after the read arrived (Raft thesis, section 6.4). Round numbers
 * increase within a term, and acknowledging a round also confirms all earlier rounds.
 */
export class ReadRounds {
  readonly #requestsMax: number;
  #waiting: ReadRequest[] = [];
  #rounds: ReadRound[] = [];
  #newest = 0;
  #count = 0;

  constructor(requestsMax: number) {
    this.#requestsMax = requestsMax;
  }

  /** Number of the newest round, which heartbeats carry. */
  get newest(): number {
    return this.#newest;
  }

  /** Whether requests are waiting and a round may begin. */
  get startable(): boolean {
    return this.#waiting.length > 0 && this.#rounds.length < roundsMax;
  }

  /** Whether a round is in progress. */
  get pending(): boolean {
    return this.#rounds.length > 0;
  }

  /** The rounds in progress, oldest first. */
  get rounds(): readonly ReadRound[] {
    return this.#rounds;
  }

  /** Adds a request. Returns false if there are too many. */
  add(request: ReadRequest): boolean {
    if (this.#count >= this.#requestsMax) return false;
    this.#waiting.push(request);
    this.#count += 1;
    return true;
  }

  /** Begins a round with all waiting requests. */
  start(index: number): void {
    this.#newest += 1;
    this.#rounds.push({ number: this.#newest, index, requests: this.#waiting });
    this.#waiting = [];
  }

  /** Removes and returns the rounds up to and including `number` whose index is committed. */
  takeConfirmed(number: number, commitIndex: number): readonly ReadRound[] {
    let count = 0;
    for (const round of this.#rounds) {
      if (round.number > number || round.index > commitIndex) break;
      count += 1;
    }
    if (count === 0) return [];
    const confirmed = this.#rounds.splice(0, count);
    for (const round of confirmed) this.#count -= round.requests.length;
    return confirmed;
  }

  /** Removes and returns all pending requests. */
  takeAll(): readonly ReadRequest[] {
    const all = this.#rounds.flatMap((round) => round.requests).concat(this.#waiting);
    this.#rounds = [];
    this.#waiting = [];
    this.#count = 0;
    return all;
  }
}

/** Reads that a follower has forwarded to its leader and that are awaiting a response. */
export class ForwardedReads {
  readonly #requestsMax: number;
  /** Maps each request's context to the tick at which it was sent, oldest first. */
  readonly #asked = new Map<number, number>();

  constructor(requestsMax: number) {
    this.#requestsMax = requestsMax;
  }

  /** Adds a read. Returns false if there are too many, or if the context is already in use. */
  add(context: number, tick: number): boolean {
    if (this.#asked.size >= this.#requestsMax || this.#asked.has(context)) return false;
    this.#asked.set(context, tick);
    return true;
  }

  has(context: number): boolean {
    return this.#asked.has(context);
  }

  /** Removes a completed read. Returns false if no read is pending with this context. */
  take(context: number): boolean {
    return this.#asked.delete(context);
  }

  /**
   * Removes and returns the contexts of reads sent at or before `tick`, whose requests or responses
   * are presumed lost.
   */
  takeOlder(tick: number): readonly number[] {
    const older: number[] = [];
    for (const [context, asked] of this.#asked) {
      if (asked > tick) break;
      older.push(context);
      this.#asked.delete(context);
    }
    return older;
  }
}
