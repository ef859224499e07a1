import { directoryOf, hasKey, type KeyRange, lastGap } from "@meridian/tree";
import type { Permit } from "../calls/calls.ts";
import { onlyKey } from "../kv/range.ts";
import { keyOf } from "../protocol/key-bytes.ts";
import type { KeyValue } from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import { admitted, type StreamCall } from "../server/call.ts";
import { inTurns, type Steps } from "../server/turns.ts";
import { PastKeys } from "../store/past-keys.ts";
import type { Entry } from "../store/present-keys.ts";
import type { Store } from "../store/store.ts";
import { eventsOf } from "../watch/events.ts";
import type { TurnQueue } from "./turn-queue.ts";

/**
 * Sends a client every leader of an election and every value that a leader proclaims. It reads them
 * from the history, so a slow client misses nothing and needs no buffer.
 */
export class LeaderObserver {
  readonly #store: Store;
  readonly #queue: TurnQueue;
  readonly #call: StreamCall<unknown, object>;
  readonly #permit: Permit;
  readonly #directory: string;
  /** The index up to which the client has been told everything, and the leader at that index. */
  #through = 0;
  #leader: KeyValue | undefined;
  /** Set while the client does not read. */
  #drained: Promise<void> | undefined;
  #resume: (() => void) | undefined;

  constructor(store: Store, queue: TurnQueue, call: StreamCall<unknown, object>, permit: Permit) {
    this.#store = store;
    this.#queue = queue;
    this.#call = call;
    this.#permit = permit;
    this.#directory = directoryOf(store.root, queue.range);
  }

  /**
   * Serves the client until `signal` is aborted.
   * @throws {EtcdError} if the client loses its permission, or would miss a change.
   */
  async run(signal: AbortSignal): Promise<void> {
    const store = this.#store;
    await store.catchUpWith(() => [this.#queue.range]);
    this.#confirm();
    this.#through = store.tree.appliedIndex;
    this.#tell(this.#shown(this.#queue.first()), store.revision);
    while (!signal.aborted) {
      const isLevel = this.#through === store.tree.appliedIndex;
      // oxlint-disable-next-line no-await-in-loop -- changes are reported in order
      await (this.#drained ?? (isLevel ? this.#sleep(signal) : this.#tellMissed()));
    }
  }

  /** Call this when the client is ready for more messages, or has gone. */
  onDrain(): void {
    this.#drained = undefined;
    this.#resume?.();
  }

  /** The keys whose next change matters to the client. */
  get #watched(): KeyRange {
    return this.#leader === undefined ? this.#queue.range : onlyKey(keyOf(this.#leader.key));
  }

  /** One write wakes all observers of an election, so each waits for its store's turn. */
  #tellMissed(): Promise<void> {
    const { caller } = this.#call;
    return admitted(caller, 0, () => inTurns(caller, this.#catchUp()));
  }

  async #sleep(signal: AbortSignal): Promise<void> {
    const quietThrough = await this.#store.waits.changeOf([this.#watched], signal);
    this.#confirm();
    if (!this.#hasGap) this.#through = Math.max(this.#through, quietThrough);
  }

  /** Whether keys have been replaced without a trace in the history. */
  get #hasGap(): boolean {
    return this.#through <= lastGap(this.#store.tree, this.#directory, true);
  }

  /** Reports changes until the client has them all, or stops reading. */
  *#catchUp(): Steps<void> {
    for (;;) {
      this.#confirm();
      const { values } = this.#store.tree;
      const part = this.#hasGap ? undefined : values.since(this.#through, this.#directory);
      if (part === undefined) return this.#skipToPresent();
      for (const entry of part.entries) {
        if (this.#drained !== undefined) return;
        const watched = this.#watched;
        const events = eventsOf(this.#store, entry, this.#directory);
        if (events === undefined) return this.#skipToPresent();
        if (events.some(({ key, hidden }) => hidden === "event" && hasKey(watched, key)))
          throw refusal("permissionDenied");
        const last = events.findLast(({ key }) => hasKey(watched, key));
        if (last?.isDeletion === false && this.#leader !== undefined) {
          this.#tell(last.event.kv as KeyValue, entry.index);
        } else if (last !== undefined) yield* this.#tellLeaderAt(entry.index);
        this.#through = entry.index;
      }
      this.#through = part.through;
      if (this.#through === this.#store.tree.appliedIndex) return;
      yield;
    }
  }

  *#tellLeaderAt(index: number): Steps<void> {
    const { range } = this.#queue;
    const { entries } = yield* new PastKeys(this.#store, index, range).read(range.from, Infinity);
    this.#confirm();
    this.#tell(this.#shown(this.#queue.first(entries)), index);
  }

  /** Goes on without the history, which is safe only if the leader has not changed. */
  #skipToPresent(): void {
    const present = this.#shown(this.#queue.first());
    if (present?.mod_revision !== this.#leader?.mod_revision) throw refusal("compacted");
    if (present && keyOf(present.key) !== this.#watched.from) throw refusal("compacted");
    this.#through = this.#store.tree.appliedIndex;
  }

  #confirm(): void {
    this.#permit.confirm();
    this.#store.moved.zones.refuseOrder(this.#queue.range);
  }

  #shown(entry: Entry | undefined): KeyValue | undefined {
    return entry && this.#store.keyValue(entry.key, entry.value);
  }

  #tell(kv: KeyValue | undefined, revision: number): void {
    // A copy without the value does not retain a page of the history.
    this.#leader = kv && { ...kv, value: Buffer.of() };
    if (kv === undefined || this.#call.send({ header: this.#store.header(revision), kv })) return;
    this.#drained = new Promise((resolve) => (this.#resume = resolve));
  }
}
