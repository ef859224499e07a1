import type { BulkWork } from "@meridian/transport";
import type { IRequest } from "@meridian/wire";

/** The stream that a backlog belongs to. */
export interface BacklogOwner {
  /** Whether there are answers that can be sent. */
  readonly hasAnswers: boolean;
  /** Starts a request. */
  accept(request: IRequest, nowMs: number): void;
  /** A step has started some requests of the backlog. */
  onBacklogStep(): void;
}

/** Requests between two readings of the clock. */
const stepRequests = 16;
/** Most work of a write or a strict read comes later. It counts as this many bytes. */
const answerBytes = 1_000;
/**
 * After this time, answers leave before the next requests start, so that the client can go on.
 * Writes have no answers yet: they use the whole slice, and are stored together.
 */
const answersMs = 1;

/**
 * Requests of one stream that arrived in a burst. They start in order, as bulk work: ten thousand
 * watches or reads at once would otherwise delay every other client.
 */
export class RequestBacklog {
  readonly #bulk: BulkWork;
  readonly #owner: BacklogOwner;
  #requests: IRequest[] = [];
  /** The requests before this index have started. */
  #first = 0;
  readonly #step = (untilMs: number): void => this.#run(untilMs);

  constructor(bulk: BulkWork, owner: BacklogOwner) {
    this.#bulk = bulk;
    this.#owner = owner;
  }

  /** Number of requests that have not started. */
  get size(): number {
    return this.#requests.length - this.#first;
  }

  /** Appends requests. If more than `sizeMax` wait then, the oldest start at once. */
  add(requests: readonly IRequest[], sizeMax: number): void {
    for (const request of requests) this.#requests.push(request);
    this.#start(this.size - sizeMax, this.#bulk.nowMs());
    this.#bulk.add(this.#step);
  }

  /** Drops all requests. */
  clear(): void {
    this.#requests = [];
    this.#first = 0;
  }

  #run(untilMs: number): void {
    let nowMs = this.#bulk.nowMs();
    const answerAtMs = nowMs + answersMs;
    while (this.size > 0) {
      this.#start(stepRequests, nowMs);
      this.#bulk.charge(stepRequests * answerBytes);
      nowMs = this.#bulk.nowMs();
      if (!this.#bulk.mayGoOn(untilMs) || (nowMs >= answerAtMs && this.#owner.hasAnswers)) break;
    }
    if (this.#first >= this.size) {
      this.#requests = this.#requests.slice(this.#first);
      this.#first = 0;
    }
    if (this.size > 0) this.#bulk.add(this.#step);
    this.#owner.onBacklogStep();
  }

  #start(count: number, nowMs: number): void {
    for (let started = 0; started < count; started += 1) {
      const next = this.#requests[this.#first];
      if (next === undefined) return;
      this.#first += 1;
      this.#owner.accept(next, nowMs);
    }
  }
}
