import type { Clock } from "../clock.ts";

/** A stream that the scheduler serves. */
export interface ScheduledStream {
  /** Whether so much output is queued that other streams take priority. Defaults to false. */
  readonly isLoaded?: boolean;
  /** Sends as much as the client accepts. */
  flush(): void;
  /** Called periodically while the client is not reading, to detect dead clients. */
  onBlocked(nowMs: number): void;
}

/**
 * The time and stream limits of one slice. Writing a frame accounts for only a third of its cost;
 * the network layer does the rest later, in this turn and the next.
 */
const sliceMs = 3;
const sliceStreamsMax = 1_000;
/**
 * Bytes that streams with a large backlog may send per slice. The network layer then needs about
 * the same time to transmit them.
 */
const sliceBytesMax = 256 * 1024;
/** Maximum bytes queued for slow readers, across all streams of a node. */
const budgetBytes = 32 * 1024 * 1024;
/** Limits on a stream's network window, and on the reports queued behind it. */
const windowBytesMax = 128 * 1024;
const windowBytesMin = 16 * 1024;
const backlogBytesMax = 1024 * 1024;

/**
 * Sends the queued output of a node's streams in slices, so that an event for ten thousand watchers
 * does not delay everything else. Streams with slow readers are tracked separately and share one
 * budget.
 */
export class StreamScheduler {
  readonly #clock: Clock;
  /** Streams with something to send, in the order in which they are served. */
  readonly #dirty = new Set<ScheduledStream>();
  /** Streams with a large amount of queued output. */
  readonly #loaded = new Set<ScheduledStream>();
  /** Streams whose clients have not yet read the data sent to them. */
  readonly #blocked = new Set<ScheduledStream>();
  #scheduled = false;
  #isFlushComing = false;
  /** Bytes that streams have written in this slice. */
  #sentBytes = 0;
  /**
   * Whether the last slice was used up, in which case sending resumes in the next turn of the event
   * loop.
   */
  #isBehind = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Maximum bytes in flight to one stream's client. */
  get windowBytes(): number {
    return Math.min(windowBytesMax, Math.max(windowBytesMin, this.#share() / 2));
  }

  /** Maximum bytes of reports queued for one client. */
  get backlogBytes(): number {
    return Math.min(backlogBytesMax, this.#share() / 2);
  }

  /** Number of streams that are blocked on their clients. */
  get blockedCount(): number {
    return this.#blocked.size;
  }

  /** Schedules a stream to be served in this turn. */
  soon(stream: ScheduledStream): void {
    this.#dirty.add(stream);
    if (!this.#isFlushComing) this.#schedule();
  }

  /** Promises a call of `flush` in this turn, so that `soon` need not schedule one. */
  expectFlush(): void {
    this.#isFlushComing = true;
  }

  /** Serves streams for one slice, at most once per turn of the event loop. */
  flush(): void {
    this.#isFlushComing = false;
    if (this.#dirty.size + this.#loaded.size > 0 && !this.#isBehind) this.#slice();
  }

  #slice(): void {
    const untilMs = this.#clock.nowMs() + sliceMs;
    let left = sliceStreamsMax;
    for (const stream of this.#dirty) {
      this.#dirty.delete(stream);
      if (stream.isLoaded === true) this.#loaded.add(stream);
      else stream.flush();
      left -= 1;
      if (left === 0 || this.#clock.nowMs() >= untilMs) break;
    }
    // Each slice serves at least one stream with a large backlog.
    this.#sentBytes = 0;
    for (const stream of this.#loaded) {
      this.#loaded.delete(stream);
      stream.flush();
      if (this.#sentBytes >= sliceBytesMax || this.#clock.nowMs() >= untilMs) break;
    }
    this.#isBehind = this.#dirty.size + this.#loaded.size > 0;
    if (this.#isBehind) this.#schedule();
  }

  /** Counts the bytes that a stream has sent. */
  sent(bytes: number): void {
    this.#sentBytes += bytes;
  }

  /** Records whether a stream is blocked on its client. */
  block(stream: ScheduledStream, isBlocked: boolean): void {
    if (isBlocked) this.#blocked.add(stream);
    else this.#blocked.delete(stream);
  }

  /** Checks the streams whose clients are slow. */
  watch(nowMs: number): void {
    for (const stream of this.#blocked) stream.onBlocked(nowMs);
  }

  /** Removes a stream that has ended. */
  forget(stream: ScheduledStream): void {
    this.#dirty.delete(stream);
    this.#loaded.delete(stream);
    this.#blocked.delete(stream);
  }

  #share(): number {
    return budgetBytes / Math.max(1, this.#blocked.size);
  }

  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#clock.defer(() => {
      this.#scheduled = false;
      this.#isBehind = false;
      this.flush();
    });
  }
}
