import {
  coverOf,
  directoryOf,
  type Gap,
  isOneKey,
  lastGap,
  revisionsOf,
  UnreadableValueError,
} from "@meridian/tree";
import type { EtcdCalls } from "../calls/calls.ts";
import type { WatchRequest, WatchResponse } from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import type { StreamCall } from "../server/call.ts";
import type { Store } from "../store/store.ts";
import { CatchUpPace } from "./catch-up-pace.ts";
import { eventsOf, type KeyEvent } from "./events.ts";
import { WatchIndex } from "./watch-index.ts";
import { type OpenWatch, stepEvents, type WatchFeed, WatchStream } from "./watch-stream.ts";

/**
 * The events up to a revision or, if the history is incomplete, the revision after which it is
 * complete.
 */
type Read =
  | { readonly events: readonly KeyEvent[]; readonly through: number }
  | { readonly floor: number };

/** The events of each watch in one turn, or undefined for a watch that must read them itself. */
type Concerned = ReadonlyMap<OpenWatch, readonly KeyEvent[] | undefined>;

/** Pairs of an event and a watch beyond which the watches of a turn read the history instead. */
const pairsMax = 200_000;
/** Maximum parts of the history in one catch-up step. A part is a page or one large transaction. */
const stepParts = 16;

/**
 * etcd's `Watch` service. At the end of each of the node's turns, watches receive their events from
 * the tree's history. Watches that are behind, because they start at an earlier revision or their
 * client is slow, read the history on their own until they have caught up.
 */
export class WatchHub implements WatchFeed {
  /** The watches of all streams. */
  readonly index: WatchIndex<OpenWatch> = new WatchIndex();
  readonly pace: CatchUpPace;
  readonly #store: Store;
  readonly #streams = new Set<WatchStream>();
  /** Streams that are waiting for the end of a turn. */
  readonly #held = new Set<WatchStream>();
  /** Streams whose progress request may still be unanswered. */
  readonly #owed = new Set<WatchStream>();
  /** The last stream that was sent several parts of the history in one step. */
  #batched: WatchStream | undefined;
  #next: number;
  #gaps: readonly Gap[] = [];
  /** Set when the first stream opens. */
  #calls: EtcdCalls | undefined;
  authority: unknown;

  constructor(store: Store) {
    this.#store = store;
    this.pace = new CatchUpPace(store.clock);
    this.#next = store.revision + 1;
  }

  get next(): number {
    return this.#next;
  }

  accept(call: StreamCall<WatchRequest, WatchResponse>, calls: EtcdCalls): void {
    // No events were read while there were no streams.
    if (this.#streams.size === 0) this.#next = this.#store.revision + 1;
    const { account } = calls.identify(call.caller);
    const stream = new WatchStream(this.#store, this, call, { calls, account });
    if (account?.enter(stream) !== undefined) throw refusal("tooManyRequests");
    this.#calls = calls;
    // Otherwise the next turn would take rules from before this stream for a change.
    this.#confirmPermits();
    this.#streams.add(stream);
    stream.listen();
  }

  /** Number of open watches, by client address. */
  watchCounts(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const { address, watchCount } of this.#streams) {
      counts.set(address, (counts.get(address) ?? 0) + watchCount);
    }
    return counts;
  }

  hold(stream: WatchStream): void {
    this.#held.add(stream);
  }

  owe(stream: WatchStream): void {
    this.#owed.add(stream);
  }

  forget(stream: WatchStream): void {
    this.#owed.delete(stream);
    this.#streams.delete(stream);
    this.#held.delete(stream);
    if (this.#batched === stream) this.#batched = undefined;
  }

  /** Sends the events of newly applied entries. */
  onTurnEnd(): void {
    if (this.#streams.size === 0) return;
    this.#confirmPermits();
    for (const stream of this.#held) if (stream.goOn()) this.#held.delete(stream);
    const { revision } = this.#store;
    if (revision < this.#next) return;
    const first = this.#next;
    const { gaps } = this.#store.tree.authorities;
    // After a new gap, `catchUp` decides which watches go on.
    const isGap = gaps !== this.#gaps && gaps.length > 0;
    this.#gaps = gaps;
    const sinceMs = this.#store.clock.nowMs();
    const concerned = isGap ? undefined : this.#concerned(first, revision);
    this.pace.ended(sinceMs);
    this.#next = revision + 1;
    if (concerned === undefined) for (const stream of this.#streams) stream.fallBehind(first);
    else this.#tellLive(concerned, first);
    for (const stream of this.#owed) {
      stream.settle();
      if (!stream.isOwed) this.#owed.delete(stream);
    }
  }

  /** Sends one step of events at once. The others go out in their store's turns. */
  #tellLive(concerned: Concerned, first: number): void {
    const late = new Set<WatchStream>();
    let left = stepEvents;
    for (const [watch, events] of concerned) {
      const { stream } = watch;
      left -= events?.length ?? 0;
      if (!stream.tellLive(watch, events, first, left >= 0)) late.add(stream);
    }
    // A stream that has caught up reports progress, so all of its watches are marked first.
    for (const stream of late) stream.resume();
  }

  /** The watches that `[first, last]` concerns; undefined if the history is incomplete. */
  #concerned(first: number, last: number): Concerned | undefined {
    const concerned = new Map<OpenWatch, KeyEvent[] | undefined>();
    let seen: Set<object> | undefined;
    let pairs = 0;
    for (let at = first - 1; at < last;) {
      const read = this.#read(at, last, this.#store.root);
      if ("floor" in read) return undefined;
      for (const event of read.events) {
        if (pairs > pairsMax) seen ??= new Set();
        const add = (watch: OpenWatch): void => {
          if (seen !== undefined) concerned.set(watch, undefined);
          else if (concerned.get(watch)?.push(event) === undefined) concerned.set(watch, [event]);
        };
        pairs += this.index.visit(event.key, add, seen);
      }
      at = read.through;
    }
    return concerned;
  }

  #confirmPermits(): void {
    const authority = this.#calls?.authority;
    if (authority === this.authority) return;
    this.authority = authority;
    for (const stream of this.#streams) stream.confirmPermits();
  }

  /** Notifies watches of the revision up to which all events have been sent. */
  progress(): void {
    for (const stream of this.#streams) stream.progress();
  }

  catchUp(first: OpenWatch, behind: Iterable<OpenWatch>): void {
    const { stream, next, from, to } = first;
    const { compacted } = this.#store.revisions;
    if (next < compacted) return stream.compact(first, compacted);
    const directory = directoryOf(this.#store.root, first);
    const isOne = isOneKey(first);
    const gap = lastGap(this.#store.tree, isOne ? this.#store.pathOf(from) : directory, !isOne);
    if (next - 1 <= gap) return stream.compact(first, Math.max(compacted, gap + 2));
    const last = this.#next - 1;
    const read = this.#readMissed(first, next - 1, directory);
    if ("floor" in read) {
      if (this.#isQuiet(first)) return stream.tell(first, [], last);
      return stream.compact(first, Math.max(compacted, read.floor + 1));
    }
    // An event with many watchers fills the stream, leaving most watches unsynced at the same
    // revision.
    let left = stepEvents;
    for (const watch of behind) {
      if (watch.next !== next || watch.from !== from || watch.to !== to) return;
      if (first.wantsFragments && !watch.wantsFragments) return;
      stream.tell(watch, read.events, read.through);
      left -= read.events.length + 1;
      if (left <= 0 || stream.isBlocked) return;
    }
  }

  /** Tells each stream how far it has come, so that its client resumes from there. */
  handOver(): void {
    for (const stream of this.#streams) stream.handOver();
  }

  close(error: Error): void {
    for (const stream of this.#streams) stream.close(error);
    this.#streams.clear();
    this.#held.clear();
    this.#owed.clear();
  }

  /**
   * Whether the tree itself proves that a watch has missed no events, even though the history does
   * not reach back that far. Clients that watch rarely changed keys reconnect with old revisions.
   */
  #isQuiet(watch: OpenWatch): boolean {
    const { tree, root, moved } = this.#store;
    // A restore has discarded changes that the watcher may have seen.
    if (tree.incarnation > 1 || tree.stores.switchingAt(root) !== undefined) return false;
    const only = isOneKey(watch) ? tree.values.get(this.#store.pathOf(watch.from)) : undefined;
    if (only !== undefined && only.stat.origin === undefined) {
      return revisionsOf(only.stat).modified < watch.next;
    }
    // A deletion in another cluster leaves only an index from that cluster's log.
    if (moved.zones.hasForeignIndexes) return false;
    return tree.values.lastChange(coverOf(root, watch)) < watch.next;
  }

  /**
   * The next events that a watch has missed. As in etcd, a fragmented response takes many
   * revisions, even with large values. A whole one does not, since gRPC clients take only 4 MiB by
   * default. Until its client has read such a response, other streams get one part in each, so that
   * clients that stop reading hold one large response between them.
   */
  #readMissed({ stream, wantsFragments }: OpenWatch, after: number, within: string): Read {
    const last = this.#next - 1;
    let read = this.#read(after, last, within);
    if ("floor" in read || !wantsFragments || this.#batched?.isBlocked === true) return read;
    for (let parts = 1; parts < stepParts; parts += 1) {
      if (read.through >= last || read.events.length >= stepEvents) break;
      const more = this.#read(read.through, last, within);
      if ("floor" in more) break;
      read = { events: [...read.events, ...more.events], through: more.through };
      this.#batched = stream;
    }
    return read;
  }

  /** The first events at or below a path in `(after, last]`. */
  #read(after: number, last: number, within: string): Read {
    try {
      return this.#readEvents(after, last, within);
    } catch (error) {
      // The storage reports the damage. The watch ends, and its client lists the keys again.
      if (error instanceof UnreadableValueError) return { floor: last };
      throw error;
    }
  }

  #readEvents(after: number, last: number, within: string): Read {
    const { values } = this.#store.tree;
    const part = values.since(after, within);
    if (part === undefined) return { floor: values.floorAt(this.#store.root) };
    const events: KeyEvent[] = [];
    for (const entry of part.entries) {
      const found = entry.index > last ? [] : eventsOf(this.#store, entry, within);
      if (found === undefined) return { floor: entry.index };
      for (const event of found) events.push(event);
    }
    return { events, through: Math.min(part.through, last) };
  }
}
