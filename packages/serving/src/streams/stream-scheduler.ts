import type { Clock } from "../clock.ts";

/** A stream that the scheduler serves. */
export interface ScheduledStream {
  /** See `FlowOwner.store`. It must not change once the stream has been blocked. */
  readonly store?: string | undefined;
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
/** Maximum bytes queued for slow readers, across all streams of a store. */
const budgetBytes = 32 * 1024 * 1024;
/** Limits on a stream's network window, and on the reports queued behind it. */
const windowBytesMax = 128 * 1024;
const windowBytesMin = 16 * 1024;
const backlogBytesMax = 1024 * 1024;

/**
 * Sends the queued output of a node's streams in slices, so that an event for ten thousand watchers
 * does not delay everything else. If a slice does not suffice, the stores take turns. Streams with
 * slow readers are tracked separately, and those of a store share one budget.
 */
export class StreamScheduler {
  readonly #clock: Clock;
  /** Streams with something to send, in the order in which they are served. */
  readonly #dirty = new Set<ScheduledStream>();
  /** Streams that an earlier slice has not reached. */
  readonly #late = new StoreTurns();
  /** Streams with a large amount of queued output. */
  readonly #loaded = new StoreTurns();
  /** Streams whose clients have not yet read the data sent to them. */
  readonly #blocked = new Set<ScheduledStream>();
  /** The number of those for each store. */
  readonly #blockedCounts = new Map<string | undefined, number>();
  /** Streams that have nothing left to send, but whose clients have much to read. */
  readonly #unread = new Set<ScheduledStream>();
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
  windowBytes(store?: string): number {
    if (this.#blocked.size === 0) return windowBytesMax;
    return Math.min(windowBytesMax, Math.max(windowBytesMin, this.#share(store) / 2));
  }

  /** Maximum bytes of reports queued for one client. */
  backlogBytes(store?: string): number {
    return Math.min(backlogBytesMax, this.#share(store) / 2);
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
    if (this.#dirty.size + this.#late.size + this.#loaded.size > 0 && !this.#isBehind)
      this.#slice();
  }

  #slice(): void {
    const untilMs = this.#clock.nowMs() + sliceMs;
    let left = sliceStreamsMax;
    if (this.#late.size > 0) {
      for (const stream of this.#dirty) this.#late.add(stream);
      this.#dirty.clear();
    }
    const streams = this.#late.size > 0 ? this.#late.takeAll() : this.#dirty;
    for (const stream of streams) {
      this.#dirty.delete(stream);
      if (stream.isLoaded === true) this.#loaded.add(stream);
      else stream.flush();
      left -= 1;
      if (left === 0 || this.#clock.nowMs() >= untilMs) break;
    }
    if (this.#dirty.size > 0) {
      for (const stream of this.#dirty) this.#late.add(stream);
      this.#dirty.clear();
    }
    if (this.#loaded.size > 0) this.#serveLoaded(untilMs);
    this.#isBehind = this.#dirty.size + this.#late.size + this.#loaded.size > 0;
    if (this.#isBehind) this.#schedule();
  }

  /** Each slice serves at least one stream with a large backlog. */
  #serveLoaded(untilMs: number): void {
    this.#sentBytes = 0;
    for (const stream of this.#loaded.takeAll()) {
      stream.flush();
      if (this.#sentBytes >= sliceBytesMax || this.#clock.nowMs() >= untilMs) break;
    }
  }

  /** Counts the bytes that a stream has sent. */
  sent(bytes: number): void {
    this.#sentBytes += bytes;
  }

  /** Records whether a stream is blocked on its client, and else whether to check it anyway. */
  block(stream: ScheduledStream, isBlocked: boolean, hasUnread: boolean = false): void {
    if (hasUnread && !isBlocked) this.#unread.add(stream);
    else this.#unread.delete(stream);
    if (isBlocked === this.#blocked.has(stream)) return;
    if (isBlocked) this.#blocked.add(stream);
    else this.#blocked.delete(stream);
    const count = (this.#blockedCounts.get(stream.store) ?? 0) + (isBlocked ? 1 : -1);
    if (count > 0) this.#blockedCounts.set(stream.store, count);
    else this.#blockedCounts.delete(stream.store);
  }

  /** Checks the streams whose clients are slow. */
  watch(nowMs: number): void {
    for (const stream of this.#blocked) stream.onBlocked(nowMs);
    for (const stream of this.#unread) stream.onBlocked(nowMs);
  }

  /** Removes a stream that has ended. */
  forget(stream: ScheduledStream): void {
    this.#dirty.delete(stream);
    this.#late.delete(stream);
    this.#loaded.delete(stream);
    this.block(stream, false);
  }

  #share(store: string | undefined): number {
    return budgetBytes / (this.#blockedCounts.get(store) ?? 1);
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

/** Streams that wait to be served, in order within each store. */
class StoreTurns {
  size = 0;
  readonly #stores = new Map<string | undefined, Set<ScheduledStream>>();

  add(stream: ScheduledStream): void {
    const streams = this.#stores.get(stream.store) ?? new Set();
    this.#stores.set(stream.store, streams);
    if (!streams.has(stream)) this.size += 1;
    streams.add(stream);
  }

  delete(stream: ScheduledStream): void {
    const streams = this.#stores.get(stream.store);
    if (streams?.delete(stream) !== true) return;
    this.size -= 1;
    if (streams.size === 0) this.#stores.delete(stream.store);
  }

  /** Removes the streams as it yields them, one of each store in turn. */
  *takeAll(): Generator<ScheduledStream, undefined> {
    // A new iterator would pass all the places that the set's earlier streams have left.
    const cursors = new Map<Set<ScheduledStream>, Iterator<ScheduledStream, undefined>>();
    for (const [store, streams] of this.#stores) {
      const cursor = cursors.get(streams) ?? streams.values();
      cursors.set(streams, cursor);
      const { value: stream } = cursor.next();
      if (stream === undefined) continue;
      this.#stores.delete(store);
      this.#stores.set(store, streams);
      this.delete(stream);
      yield stream;
    }
    return undefined;
  }
}
