import { Allowance } from "../callers/allowance.ts";
import type { Clock } from "../clock.ts";
import type { Refusal } from "../refusal.ts";

/** A stream that has sent its hello. */
export interface OpeningStream {
  /** Whether the stream has ended. */
  readonly closed: boolean;
  /** Notifies the client that its request has arrived and that it must wait. */
  keepWaiting(): void;
  farewell(refusal: Refusal): void;
}

/** Maximum number of redirects per second. Other streams are parked. */
const refusalsPerSecond = 100;
/** Minimum delay before a parked stream is retried; the maximum is twice as long. */
const pauseMs = 700;
/**
 * Maximum time that a stream is parked, both in absolute terms and as a fraction of its session
 * timeout.
 */
const parkedMaxMs = 4_000;
const parkedTimeoutsMax = 1 / 3;
/**
 * The target retry rate, per second, for clients whose parking timed out. A node can sustain this
 * rate.
 */
const returnsPerSecond = 200;
const returnMinMs = 500;
const returnMaxMs = 5_000;

/**
 * Redirects new clients while the cluster has no leader, and staggers their return.
 *
 * When a node dies, thousands of its clients reach the other nodes almost simultaneously.
 * Redirected clients would return immediately, and each stream costs more than its response, so the
 * members might have no time to elect a leader. Only a few clients are therefore redirected
 * immediately. The rest are parked, and if no leader appears, they are asked to retry at staggered
 * times.
 */
export class Redirects {
  readonly #clock: Clock;
  readonly #random: () => number;
  readonly #refusals = new Allowance(refusalsPerSecond);
  /** When each stream was first parked. */
  readonly #parkedAtMs = new WeakMap<OpeningStream, number>();
  /** Functions that cancel the timers of the parked streams. */
  readonly #parked = new Set<() => void>();

  constructor(clock: Clock, random: () => number) {
    this.#clock = clock;
    this.#random = random;
  }

  /**
   * Redirects a stream after a transient refusal, or parks it and calls `retry` later. `timeoutMs`
   * is the stream's session timeout.
   */
  refuse(stream: OpeningStream, refusal: Refusal, timeoutMs: number, retry: () => void): void {
    const nowMs = this.#clock.nowMs();
    if (this.#refusals.waitMs(nowMs) === 0) {
      this.#refusals.spend(1, nowMs);
      return stream.farewell(refusal);
    }
    const parkedAtMs = this.#parkedAtMs.get(stream) ?? nowMs;
    const maxMs = Math.min(parkedMaxMs, timeoutMs * parkedTimeoutsMax);
    if (nowMs - parkedAtMs >= maxMs) {
      return stream.farewell({ ...refusal, retryAfterMs: this.#returnMs });
    }
    this.#parkedAtMs.set(stream, parkedAtMs);
    stream.keepWaiting();
    const cancel = this.#clock.after(pauseMs * (1 + this.#random()), () => {
      this.#parked.delete(cancel);
      if (!stream.closed) retry();
    });
    this.#parked.add(cancel);
  }

  /** Drops all parked streams. */
  stop(): void {
    for (const cancel of this.#parked) cancel();
    this.#parked.clear();
  }

  /** Delay before a client should retry; it grows with the number of parked streams. */
  get #returnMs(): number {
    const evenMs = (1_000 * this.#parked.size) / returnsPerSecond;
    const meanMs = Math.min(returnMaxMs, Math.max(returnMinMs, evenMs));
    return Math.floor(meanMs * (0.5 + this.#random()));
  }
}
