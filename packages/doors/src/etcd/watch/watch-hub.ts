import type { HistoryEntry } from "@meridian/tree";
import type { EtcdCalls } from "../calls/calls.ts";
import type { Key } from "../keys/key-path.ts";
import { spansOf } from "../keys/key-spans.ts";
import type { WatchRequest, WatchResponse } from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import type { StreamCall } from "../server/call.ts";
import type { Store } from "../store/store.ts";
import { eventsOf, type KeyEvent } from "./events.ts";
import type { Watch } from "./watch.ts";
import { type WatchFeed, WatchStream } from "./watch-stream.ts";

/**
 * etcd's service `Watch`. Watches are told out of the history of the tree at the end of each of the
 * node's turns. Those that are behind, since they start earlier or their client is slow, read the
 * history by themselves until they have caught up.
 */
export class WatchHub implements WatchFeed {
  readonly #store: Store;
  readonly #streams = new Set<WatchStream>();
  /** Streams whose clients may have no more data for now. */
  readonly #held = new Set<WatchStream>();
  #next: number;
  /** Known once there is a stream, and the authority under which the watches were last checked. */
  #calls: EtcdCalls | undefined;
  #authority: unknown;
  /** Keys whose events an ACL has hidden since the watches were last checked. */
  readonly #hidden = new Set<Key>();

  constructor(store: Store) {
    this.#store = store;
    this.#next = store.revision + 1;
  }

  get next(): number {
    return this.#next;
  }

  accept(call: StreamCall<WatchRequest, WatchResponse>, calls: EtcdCalls): void {
    // Without streams nothing was read.
    if (this.#streams.size === 0) this.#next = this.#store.revision + 1;
    const { account } = calls.identify(call.caller);
    const stream = new WatchStream(this.#store, this, call, { calls, account });
    if (account?.enter(stream) !== undefined) throw refusal("tooManyRequests");
    this.#calls = calls;
    this.#streams.add(stream);
    stream.listen();
  }

  hold(stream: WatchStream): void {
    this.#held.add(stream);
  }

  forget(stream: WatchStream): void {
    this.#streams.delete(stream);
    this.#held.delete(stream);
  }

  /** The node has applied something, perhaps. */
  onTurnEnd(): void {
    this.#confirmPermits();
    for (const stream of this.#held) if (stream.goOn()) this.#held.delete(stream);
    const { revision } = this.#store;
    if (this.#streams.size === 0 || revision < this.#next) return;
    const first = this.#next;
    const events = this.#read(first, revision);
    // Ten thousand idle watches must not each go through all events of a turn.
    const keys = (events ?? []).map(({ key }) => key).toSorted();
    this.#next = revision + 1;
    if (this.#hidden.size > 0) this.#endHidden();
    for (const stream of this.#streams) {
      for (const watch of stream.watches.values()) {
        // Behind: it reads for itself.
        if (watch.next < first || stream.isBlocked) continue;
        if (watch.next > revision) continue;
        if (events === undefined) stream.compact(watch, this.#store.firstRevision);
        else if (watch.coversAny(keys)) stream.tell(watch, events, revision);
        else watch.next = this.#next;
      }
      stream.settle();
    }
  }

  /** A watch of a range skips hidden keys. That of one key would only fall silent. */
  #endHidden(): void {
    const isHidden = ({ from, to }: Watch): boolean => to === `${from}\0` && this.#hidden.has(from);
    for (const stream of this.#streams) stream.confirmPermits(isHidden);
    this.#hidden.clear();
  }

  #confirmPermits(): void {
    const authority = this.#calls?.authority;
    if (authority === this.#authority) return;
    this.#authority = authority;
    for (const stream of this.#streams) stream.confirmPermits();
  }

  /** Says how far everything has been told. */
  progress(): void {
    for (const stream of this.#streams) stream.progress();
  }

  catchUp(stream: WatchStream, watch: Watch): void {
    if (watch.next < this.#store.compacted) {
      return stream.compact(watch, this.#store.compacted);
    }
    while (watch.next < this.#next && !stream.isBlocked) {
      const { tree } = this.#store;
      const read = tree.changesSince(watch.next - 1);
      if (read.outcome !== "continue") {
        if (!this.#isQuiet(watch)) return stream.compact(watch, this.#floor(watch));
        watch.next = this.#next;
        break;
      }
      const last =
        read.next === undefined ? this.#next - 1 : (read.transactions.at(-1)?.index ?? 0);
      const upTo = Math.min(Math.max(last, watch.next), this.#next - 1);
      const events = this.#eventsOf(read.transactions, upTo);
      stream.tell(watch, events, upTo);
    }
    stream.settle();
  }

  close(error: Error): void {
    for (const stream of this.#streams) stream.close(error);
    this.#streams.clear();
    this.#held.clear();
  }

  /**
   * Whether the tree itself shows that a watch has missed nothing, although the history does not
   * reach back so far: clients of keys that hardly ever change come back with old revisions.
   */
  #isQuiet({ from, to, next }: Watch): boolean {
    const { tree, root, moved } = this.#store;
    // What another cluster wrote has its own numbers.
    if (moved.zones.meeting({ from, to }).length > 0) return false;
    const only = to === `${from}\0` ? tree.values.get(this.#store.pathOf(from)) : undefined;
    if (only !== undefined) return only.stat.mzxid < next;
    return tree.values.lastChange(spansOf(tree.values, root, { from, to }).spans) < next;
  }

  /** A revision from which a watch can start. */
  #floor(watch: Watch): number {
    return Math.max(this.#store.firstRevision, watch.next + 1);
  }

  /** Events in `[first, last]`; undefined: not all of them are kept. */
  #read(first: number, last: number): readonly KeyEvent[] | undefined {
    const events: KeyEvent[] = [];
    for (let at = first - 1; at < last;) {
      const read = this.#store.tree.changesSince(at);
      if (read.outcome !== "continue") return undefined;
      events.push(...this.#eventsOf(read.transactions, last));
      if (read.next === undefined) break;
      at = read.transactions.at(-1)?.index ?? last;
    }
    return events;
  }

  #eventsOf(entries: readonly HistoryEntry[], last: number): readonly KeyEvent[] {
    return entries.flatMap((entry) =>
      entry.index > last ? [] : eventsOf(this.#store, entry, this.#hidden),
    );
  }
}
