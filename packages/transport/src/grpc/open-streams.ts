import type { Http2Session, Http2Stream } from "node:http2";

/**
 * Number of streams that a new connection may open. Further calls wait in the client, as HTTP/2
 * requires. Node.js allocates objects for all calls that arrive together before serving other
 * clients.
 */
export const streamsAtFirst = 128;
/**
 * The step and interval by which the limit grows for a distant client that is using all of its
 * streams.
 */
const growth = { streams: 64, everyMs: 250 };
/**
 * The step by which gradually arriving long-lived calls raise the limit when few streams are free.
 */
const gradual = { streams: 32, freeMin: 64 };

/** Bounds on the growth of a connection's stream limit. */
export interface StreamBounds {
  /** The number of streams up to which the limit grows for short calls. */
  readonly streamsMax: number;
  /** Returns whether the limit may grow for short calls, which a distant client needs. */
  readonly mayGrow: () => boolean;
  /**
   * Returns how many of the node's calls wait for another node. If those may be most of a
   * connection's calls, its limit doubles when it is reached.
   */
  readonly forwarded?: (() => number) | undefined;
}

/** Counts the open calls of an HTTP/2 connection, and raises its stream limit as needed. */
export class OpenStreams {
  /** Number of open calls that the node serves without waiting for another client. */
  brief = 0;
  readonly #session: Http2Session;
  readonly #bounds: StreamBounds;
  readonly #nowMs: () => number;
  /** Calls that arrive together have not been forwarded yet, so the first answer looks again. */
  readonly #onBriefClose = (): void => {
    if (this.brief + this.#lasting >= this.#limit) this.#onFull();
    this.brief -= 1;
  };
  #lasting = 0;
  /**
   * Whether all streams have been in use. If they all close afterwards (`#hasDrained`), the node
   * has waited for a round trip.
   */
  #wasFull = false;
  #hasDrained = false;
  #limit: number;
  #raisedAtMs: number;

  /** The session must have announced `streamsAtFirst`, or `streamsMax` if that is less. */
  constructor(session: Http2Session, bounds: StreamBounds, nowMs: () => number) {
    this.#session = session;
    this.#bounds = bounds;
    this.#nowMs = nowMs;
    this.#limit = Math.min(streamsAtFirst, bounds.streamsMax);
    this.#raisedAtMs = nowMs();
  }

  /**
   * Counts a call until its stream closes. Long-lived calls, such as watches and lock waits, raise
   * the limit; otherwise they could leave no stream for the call that releases the lock.
   */
  count(stream: Http2Stream, isLasting: boolean): void {
    if (isLasting) {
      this.#addLasting(stream);
      if (2 * this.#lasting > this.#limit) this.#raise(2 * this.#limit);
      return;
    }
    this.#hasDrained ||= this.brief === 0 && this.#wasFull;
    this.brief += 1;
    stream.on("close", this.#onBriefClose);
    if (this.brief + this.#lasting >= this.#limit) this.#onFull();
  }

  #onFull(): void {
    this.#wasFull = true;
    const { forwarded, streamsMax } = this.#bounds;
    const isForwarding = 2 * (forwarded?.() ?? 0) >= this.brief;
    const isDue = this.#hasDrained && this.#nowMs() - this.#raisedAtMs >= growth.everyMs;
    if (!(isDue || isForwarding) || this.#session.pendingSettingsAck || !this.#bounds.mayGrow())
      return;
    this.#hasDrained = false;
    const step = isForwarding ? this.#limit : growth.streams;
    this.#raise(Math.min(this.#limit + step, this.#lasting + streamsMax));
  }

  /**
   * Counts a long-lived call that has been admitted. Its client may then open only a few more
   * streams.
   */
  countGradually(stream: Http2Stream): void {
    this.#addLasting(stream);
    if (this.#limit - this.#lasting < gradual.freeMin) this.#raise(this.#limit + gradual.streams);
  }

  /** Grants all streams for short calls to a node, which has admitted them already. */
  grantAll(): void {
    this.#raise(this.#bounds.streamsMax);
  }

  #addLasting(stream: Http2Stream): void {
    this.#lasting += 1;
    stream.on("close", () => (this.#lasting -= 1));
  }

  #raise(limit: number): void {
    if (limit <= this.#limit || this.#session.destroyed) return;
    this.#limit = limit;
    this.#raisedAtMs = this.#nowMs();
    this.#session.settings({ maxConcurrentStreams: limit });
  }
}
