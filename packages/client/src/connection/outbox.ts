import { checkInvariant, OpenRequests } from "@meridian/transport";
import type { PendingRequest } from "./pending-request.ts";

/** Requests of at least this size are large: they are queued until there is room to send them. */
export const largeBytesMin: number = 16 * 1024;
/**
 * Large requests are sent while fewer than this many bytes are in flight. A session's lease runs
 * from its most recently answered request, so everything in flight must arrive within the session
 * timeout. Up to 2 MB can be in flight, which takes 16 seconds at 1 Mbit/s.
 */
const largeBytesMax = 1024 * 1024;
/**
 * If a large request takes longer than this to arrive, the next one is held until it has arrived.
 * Otherwise heartbeats would queue behind both.
 */
const arrivalMsMax = 1_000;

/**
 * The open requests of a pipeline: waiting, in flight, or temporarily refused. When a stream
 * breaks, the requests are resent in submission order.
 */
export class Outbox {
  #waiting: PendingRequest[] = [];
  /** Index of the first waiting request in `#waiting`. Earlier entries have been dequeued. */
  #first = 0;
  #refused: PendingRequest[] = [];
  readonly #inflight = new OpenRequests<PendingRequest>();
  /** Size of the large requests in flight. */
  #largeBytes = 0;
  /** The large request that was sent last, if it may still be on its way to the node. */
  #leaving: PendingRequest | undefined;
  /** Whether the link is slow, or has not yet been measured with a large request. */
  #isSlow = true;
  #movedAtMs = -Infinity;
  readonly #nowMs: () => number;
  #order = 0;
  /** A write that was refused with MOVED, and the last request that was open at the time. */
  #moved: { readonly sequence: number; readonly order: number } | undefined;
  #count = 0;
  #bytes = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Number of open requests. */
  get count(): number {
    return this.#count;
  }

  /** Approximate size of the open requests. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The last time at which a large request reached a node. */
  get movedAtMs(): number {
    return this.#movedAtMs;
  }

  /** Whether no request is in flight. */
  get isIdle(): boolean {
    return this.#inflight.size === 0;
  }

  /** Number of requests in flight. */
  get inflight(): number {
    return this.#inflight.size;
  }

  /** Whether a request is waiting to be sent. */
  get hasWaiting(): boolean {
    return this.#first < this.#waiting.length;
  }

  /**
   * Whether a new request must wait, either behind other requests or until large requests are
   * answered.
   */
  get isFull(): boolean {
    return this.#first < this.#waiting.length || this.#largeBytes >= largeBytesMax;
  }

  /** Adds a request, which is neither waiting nor in flight yet. */
  add(pending: PendingRequest): void {
    this.#order += 1;
    pending.order = this.#order;
    this.#count += 1;
    this.#bytes += pending.bytes;
  }

  /** Appends a request to the waiting queue. */
  wait(pending: PendingRequest): void {
    this.#waiting.push(pending);
  }

  /**
   * Removes and returns the first `max` waiting requests, in order, or fewer if they are large. The
   * caller sends them all. Unless `withLarge` is set, the result stops before the first large
   * request.
   */
  takeWaiting(max: number, withLarge = true): readonly PendingRequest[] {
    const taken: PendingRequest[] = [];
    const { length } = this.#waiting;
    let largeBytes = this.#largeBytes;
    let mayBeLarge = withLarge && !(this.#isSlow && this.#leaving !== undefined);
    while (this.#first < length && taken.length < max && largeBytes < largeBytesMax) {
      const pending = this.#waiting[this.#first];
      const isDone = pending?.isFinished !== false;
      const isLarge = !isDone && pending.bytes >= largeBytesMin;
      if (isLarge && !mayBeLarge) break;
      this.#first += 1;
      if (isDone) continue;
      taken.push(pending);
      if (!isLarge) continue;
      largeBytes += pending.bytes;
      mayBeLarge = !this.#isSlow;
    }
    // Removing in bulk keeps the cost of each request constant, however many are waiting.
    if (this.#first * 2 >= length) this.#keep(this.#waiting.slice(this.#first));
    return taken;
  }

  /**
   * Marks the request as in flight under its id. Returns whether to request an arrival
   * acknowledgement, which the node sends long before the response.
   */
  sent(pending: PendingRequest): boolean {
    this.#inflight.set(pending.id, pending);
    if (pending.bytes < largeBytesMin) return false;
    this.#largeBytes += pending.bytes;
    this.#leaving = pending;
    return this.#isSlow;
  }

  /** Whether a request was sent on the present stream, and is not answered. */
  isInFlight(pending: PendingRequest): boolean {
    return this.#inflight.get(pending.id) === pending;
  }

  /** Number of requests in flight that were submitted after this one. */
  countBehind({ order }: PendingRequest): number {
    let count = 0;
    for (const pending of this.#inflight.values()) if (pending.order > order) count += 1;
    return count;
  }

  /** Removes and returns the answered request with this id, or undefined if it is not in flight. */
  answered(id: number): PendingRequest | undefined {
    if (this.#leaving !== undefined && id >= this.#leaving.id) this.#arrived(this.#leaving);
    const pending = this.#inflight.get(id);
    if (pending === undefined) return undefined;
    this.#inflight.delete(id);
    if (pending.bytes >= largeBytesMin) this.#largeBytes -= pending.bytes;
    return pending;
  }

  /** Removes an unanswered request from the in-flight set. */
  #abandon(pending: PendingRequest): void {
    this.#inflight.delete(pending.id);
    if (pending.bytes >= largeBytesMin) this.#largeBytes -= pending.bytes;
  }

  /**
   * Records that a request has arrived. Requests arrive in order, so a response to a later one
   * confirms it.
   */
  #arrived({ sentAtMs }: PendingRequest): void {
    this.#movedAtMs = this.#nowMs();
    this.#isSlow = this.#movedAtMs - sentAtMs > arrivalMsMax;
    this.#leaving = undefined;
  }

  /** Records that a write was refused with MOVED; see `acknowledged`. */
  moved({ sequence }: PendingRequest): void {
    if (sequence > 0) this.#moved ??= { sequence, order: this.#order };
  }

  /**
   * The sequence number to acknowledge, if all writes up to `answered` are answered. After MOVED,
   * the node refuses the zone's writes until the refusal is acknowledged. That must wait for the
   * writes that were already open, or they would overtake the refused one.
   */
  acknowledged(answered: number): number {
    if (this.#moved === undefined) return answered;
    const { sequence, order } = this.#moved;
    const isHeld = this.#inSending().some(
      (each) => isOpen(each) && each.isWrite && each.order <= order,
    );
    if (isHeld) return Math.min(answered, sequence - 1);
    this.#moved = undefined;
    return answered;
  }

  /** Sets aside a temporarily refused request until `retryRefused` is called. */
  refused(pending: PendingRequest): void {
    this.#refused.push(pending);
  }

  /** Requeues the refused requests, ahead of everything that was submitted after them. */
  retryRefused(): void {
    if (this.#refused.length === 0) return;
    this.#keep([...this.#refused, ...this.#waiting.slice(this.#first)].sort(byOrder));
    this.#refused = [];
  }

  /** Requeues all requests after the stream is lost. */
  rewind(): void {
    if (this.#inflight.size > 0 || this.#refused.length > 0) {
      this.#keep(this.#inSending().sort(byOrder));
    }
    checkInvariant(this.#count > 0 || this.#bytes === 0, "only open requests count as bytes");
    checkInvariant(!this.isIdle || this.#largeBytes === 0, "only sent requests fill the link");
    this.#inflight.clear();
    this.#largeBytes = 0;
    this.#leaving = undefined;
    this.#isSlow = true;
    this.#refused = [];
  }

  /** Removes a request in any state. Returns whether it was in flight. */
  finish(pending: PendingRequest): boolean {
    if (pending.isFinished) return false;
    pending.isFinished = true;
    this.#count -= 1;
    this.#bytes -= pending.bytes;
    // On a new stream, another request may have the same id.
    if (this.#inflight.get(pending.id) !== pending) return false;
    this.#abandon(pending);
    return true;
  }

  /** Frees the memory of finished requests. */
  compact(): void {
    this.#keep(this.#waiting.slice(this.#first).filter(isOpen));
    this.#refused = this.#refused.filter(isOpen);
  }

  /** All open requests, in order of submission. */
  all(): readonly PendingRequest[] {
    return this.#inSending().filter(isOpen).sort(byOrder);
  }

  #inSending(): PendingRequest[] {
    const waiting = this.#waiting.slice(this.#first);
    return [...this.#inflight.values(), ...this.#refused, ...waiting];
  }

  #keep(waiting: PendingRequest[]): void {
    this.#waiting = waiting;
    this.#first = 0;
  }
}

function isOpen(pending: PendingRequest): boolean {
  return !pending.isFinished;
}

function byOrder(a: PendingRequest, b: PendingRequest): number {
  return a.order - b.order;
}
