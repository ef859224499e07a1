import { dataLengthOf, hasKey, UnreadableValueError } from "@meridian/tree";
import type { CallerAccount, CallerStream } from "@meridian/serving";
import {
  type Holding,
  largeAnswerBytes,
  largeMessageBytes,
  requestCost,
} from "@meridian/transport";
import type { EtcdCalls } from "../calls/calls.ts";
import { bigintOf, bitsOf } from "../protocol/integers.ts";
import type {
  WatchCreateRequest,
  WatchEvent,
  WatchRequest,
  WatchResponse,
} from "../protocol/messages.ts";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import { type Caller, keepOnly, memoryOf, type StreamCall } from "../server/call.ts";
import { readCostOf, stepReadBytes } from "../store/read-pace.ts";
import type { Store } from "../store/store.ts";
import { EndedWatches } from "./ended-watches.ts";
import type { CatchUpPace } from "./catch-up-pace.ts";
import type { KeyEvent } from "./events.ts";
import { DoorWatch } from "./watch.ts";
import type { WatchIndex } from "./watch-index.ts";

/** Approximate maximum bytes of events in one response, for a watch that requests fragments. */
const fragmentBytesMax = 1_500_000;
/** Number of watches removed, or sent a progress notification, per step. */
const stepWatches = 1_000;
/** Maximum events delivered in one step, unless its first watch needs more. */
export const stepEvents = 1_000;

/** The gRPC names of the codes with which etcd refuses a watch to its caller. */
const codeNames = new Map<number, string>([
  [StatusCode.INVALID_ARGUMENT, "InvalidArgument"],
  [StatusCode.PERMISSION_DENIED, "PermissionDenied"],
  [StatusCode.UNAUTHENTICATED, "Unauthenticated"],
]);

/** A watch with its stream. */
export type OpenWatch = DoorWatch<WatchStream>;

/** A response before its header is added and its watch id is encoded. */
type Reply = Omit<WatchResponse, "header" | "watch_id"> & { readonly watch_id: bigint };

/** The parts of the hub that a stream uses. */
export interface WatchFeed {
  /** All transactions before this revision have been sent to the synced watches. */
  readonly next: number;
  readonly index: WatchIndex<OpenWatch>;
  readonly pace: CatchUpPace;
  /** The `EtcdCalls.authority` under which a watch must be confirmed before its next event. */
  readonly authority: unknown;
  /**
   * Sends the first unsynced watch its next batch of missed events, or ends the watch. Later
   * watches that missed the same events share that read of the history.
   */
  catchUp(first: OpenWatch, behind: Iterable<OpenWatch>): void;
  /** Registers a stream whose client is throttled. The hub polls its `goOn` method periodically. */
  hold(stream: WatchStream): void;
  /** Registers a stream whose client has requested progress. The hub calls its `settle` method. */
  owe(stream: WatchStream): void;
  forget(stream: WatchStream): void;
}

/** Manages the watches on one client stream. */
export class WatchStream implements CallerStream {
  readonly watches: Map<bigint, OpenWatch> = new Map();
  readonly #store: Store;
  readonly #feed: WatchFeed;
  readonly #call: StreamCall<WatchRequest, WatchResponse>;
  readonly #calls: EtcdCalls;
  readonly #account: CallerAccount | undefined;
  readonly #holding: Holding;
  /**
   * Unsynced watches, which read the history on their own. All others have received every event.
   */
  readonly #behind = new Set<OpenWatch>();
  /** The next events of unsynced watches that wait for their turn. Watches share them. */
  #due: Map<OpenWatch, readonly [events: readonly KeyEvent[], upTo: number]> | undefined;
  #isCatchingUp = false;
  /** Size of the events that the current step of catching up has sent. */
  #replayedBytes = 0;
  /** Size of the previous values that the last step has not finished reading. */
  #readingBytes = 0;
  #isClosed = false;
  /** Watches that start in the future. Reporting progress would rewind their clients. */
  readonly #ahead = new Set<OpenWatch>();
  readonly #ended: EndedWatches;
  #lastId = -1n;
  #isBlocked = false;
  /** Whether the client is throttled because it has reached its data limit. */
  #isHeld = false;
  #wantsProgress = false;

  constructor(
    store: Store,
    feed: WatchFeed,
    call: StreamCall<WatchRequest, WatchResponse>,
    { calls, account }: { readonly calls: EtcdCalls; readonly account: CallerAccount | undefined },
  ) {
    this.#calls = calls;
    this.#account = account;
    this.#store = store;
    this.#feed = feed;
    this.#call = call;
    this.#holding = call.caller.flow.hold("watches", () => {
      this.close(refusal("tooManyRequests"));
      this.#onClose();
    });
    this.#ended = new EndedWatches(this.#holding);
  }

  /** Starts accepting requests. */
  listen(): void {
    this.#call.listen({
      onMessage: (request) => this.#take(request),
      // A client that has finished sending still receives events.
      onEnd: () => undefined,
      onDrain: () => this.#unblock(),
      onClose: () => this.#onClose(),
    });
  }

  /** The client's host:port. */
  get address(): string {
    return this.#call.caller.address;
  }

  /** Whether a progress request is still unanswered. */
  get isOwed(): boolean {
    return this.#wantsProgress;
  }

  get watchCount(): number {
    return this.watches.size;
  }

  /** Whether the client has stopped reading. It later receives missed events from the history. */
  get isBlocked(): boolean {
    return this.#isBlocked || this.#isHeld || this.#isClosed;
  }

  /**
   * Resumes a throttled client if its limits allow, and sends it the missed events. Returns whether
   * it resumed.
   */
  goOn(): boolean {
    if (this.#account?.mayReceive === false) return false;
    this.#isHeld = false;
    this.resume();
    return !this.#isHeld;
  }

  /**
   * Sends a synced watch the events of the turn that began at revision `first`, if it `mayGo` and
   * they are small. Returns false if they wait for `resume`, and then for memory, as a replay does.
   */
  tellLive(
    watch: OpenWatch,
    events: readonly KeyEvent[] | undefined,
    first: number,
    mayGo: boolean,
  ): boolean {
    if (this.#behind.has(watch) || this.watches.get(watch.id) !== watch) return true;
    const upTo = this.#feed.next - 1;
    const isDue = events !== undefined && !this.isBlocked;
    if (isDue && mayGo && isSmall(watch, events, this.#call.caller)) {
      this.tell(watch, events, upTo);
      return true;
    }
    this.#leaveBehind(watch, first);
    if (isDue && this.#behind.has(watch)) (this.#due ??= new Map()).set(watch, [events, upTo]);
    return false;
  }

  /**
   * Marks all watches as unsynced, because events starting at revision `first` could not be sent.
   */
  fallBehind(first: number): void {
    for (const watch of this.watches.values()) {
      if (!this.#behind.has(watch)) this.#leaveBehind(watch, first);
    }
    this.resume();
  }

  /** Sends a watch its events up to a revision. */
  tell(watch: OpenWatch, events: readonly KeyEvent[], upTo: number): void {
    this.#due?.delete(watch);
    if (watch.authority !== this.#feed.authority && !this.#confirm(watch)) return;
    try {
      if (watch.wantsBefore && this.#isCatchingUp && !this.#readBefore(watch, events, upTo)) return;
      this.#tellSelected(watch, events, upTo);
    } catch (error) {
      if (!(error instanceof UnreadableValueError)) throw error;
      this.compact(watch, upTo + 1);
    }
  }

  /**
   * Reads one step of the previous values that are on disk, and returns whether all are read. One
   * delete may have a gigabyte of them. If they would not fit into an answer, the watch ends.
   */
  #readBefore(watch: OpenWatch, events: readonly KeyEvent[], upTo: number): boolean {
    const own = events.filter((it) => it.replaced?.stored && !it.hidden && hasKey(watch, it.key));
    const bytes = own.reduce((sum, { replaced }) => sum + (replaced?.stored?.byteLength ?? 0), 0);
    if (bytes > Math.max(stepReadBytes, memoryOf(this.#call.caller).heapBytesMax)) {
      this.compact(watch, upTo + 1);
      return false;
    }
    let cost = 0;
    for (const event of own.filter(({ isRead }) => !isRead)) {
      if (cost >= stepReadBytes) {
        (this.#due ??= new Map()).set(watch, [events, upTo]);
        this.#readingBytes = bytes;
        return false;
      }
      event.before();
      cost += readCostOf(event.replaced);
    }
    return true;
  }

  #tellSelected(watch: OpenWatch, events: readonly KeyEvent[], upTo: number): void {
    const told: WatchEvent[] = [];
    for (const event of events) {
      const selected = watch.select(event);
      if (selected === "denied") return this.#deny(watch, told, event);
      if (selected !== undefined) told.push(selected);
    }
    watch.next = Math.max(watch.next, upTo + 1);
    if (watch.next >= this.#feed.next) this.#behind.delete(watch);
    if (told.length > 0) this.#tellEvents(watch, told, upTo);
  }

  /** Cancels a watch whose next revision has been compacted. */
  compact(watch: OpenWatch, revision: number): void {
    this.#end(watch, { compact_revision: this.#store.revisions.shown(revision) });
  }

  /** Responds to a pending progress request once the client has received all events. */
  settle(): void {
    if (!this.#wantsProgress || this.#behind.size > 0 || this.isBlocked) return;
    for (const watch of this.#ahead) {
      if (!this.#hasBegun(watch)) return;
      this.#ahead.delete(watch);
    }
    this.#wantsProgress = false;
    // As in etcd, only a stream with watches has progress. Its caller may not even be signed in.
    if (this.watches.size > 0) this.#send({ watch_id: -1n }, this.#feed.next - 1);
  }

  /** Sends progress notifications to the watches that requested them. */
  progress(): void {
    this.#inTurns((watch) => {
      if (watch.wantsProgress && !this.isBlocked && this.#isLevel(watch))
        this.#send({ watch_id: watch.id });
    });
  }

  /**
   * Tells each watch where to resume at its store's next home. Progress of the whole stream would
   * do, but some clients fail on that if they have not asked for it.
   */
  handOver(): void {
    for (const watch of this.watches.values())
      if (this.#isLevel(watch)) this.#send({ watch_id: watch.id }, this.#feed.next - 1);
  }

  /** Cancels the watches whose caller has lost its permission. */
  confirmPermits(): void {
    this.#inTurns((watch) => watch.authority === this.#feed.authority || this.#confirm(watch));
  }

  /** Ends the stream. */
  close(error?: Error): void {
    this.#call.end(error);
  }

  #onClose(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#account?.leave(this);
    this.#feed.forget(this);
    this.#ended.clear();
    this.#inSteps((watch) => this.#drop(watch));
  }

  /** Returns whether a watch's caller still has permission, and otherwise cancels the watch. */
  #confirm(watch: OpenWatch): boolean {
    try {
      watch.permit?.confirm();
      watch.authority = this.#feed.authority;
      return true;
    } catch (error) {
      this.#end(watch, { cancel_reason: reasonOf(error) });
      return false;
    }
  }

  #take(request: WatchRequest): void {
    if (this.#isClosed) return;
    const { create_request: create, cancel_request: cancel } = request;
    if (create) return this.#create(create);
    if (cancel) return this.#cancel(bigintOf(cancel.watch_id));
    if (!request.progress_request) return;
    this.#wantsProgress = true;
    this.#feed.owe(this);
    this.settle();
  }

  #create(request: WatchCreateRequest): void {
    const id = this.#idFor(bigintOf(request.watch_id));
    const start = DoorWatch.startOf(request);
    const now = this.#feed.next;
    // Entries that have already been applied precede this watch, even if their events are still
    // unsent.
    const { revision, revisions } = this.#store;
    const before = start > 0 ? Math.min(revisions.upTo(start - 1), revision) : revision;
    const watch = new DoorWatch<WatchStream>(this, id ?? -1n, request, before + 1);
    try {
      if (start < 0) throw refusal("compacted");
      this.#calls.serve("Watch/Create", request, this.#call.caller, (call) => {
        if (id === undefined) throw unfit("duplicate watch ID provided on the WatchStream");
        if (watch.isEmpty) throw unfit("watcher range is empty");
        if (this.#account?.refuseWatch() || !this.#holding.take(watch.bytes))
          throw refusal("tooManyRequests");
        const kept = { ...call.request, message: watch };
        watch.permit = this.#calls.permitOf({ caller: call.caller, request: kept });
        watch.authority = this.#calls.authority;
      });
    } catch (error) {
      const refused = { created: true, canceled: true, cancel_reason: reasonOf(error) };
      return this.#send({ watch_id: -1n, ...refused }, now - 1);
    }
    this.#ended.delete(watch.id);
    this.watches.set(watch.id, watch);
    this.#feed.index.add(watch);
    if (!this.#hasBegun(watch)) this.#ahead.add(watch);
    this.#send({ watch_id: watch.id, created: true }, now - 1);
    this.#leaveBehind(watch, watch.next);
    this.resume();
  }

  #isLevel(watch: OpenWatch): boolean {
    return !this.#behind.has(watch) && this.#hasBegun(watch);
  }

  /** Whether all revisions before the first one that a watch accepts have been handled. */
  #hasBegun({ start, next }: OpenWatch): boolean {
    return next <= this.#feed.next && start <= this.#store.revisions.shown(this.#feed.next);
  }

  #cancel(id: bigint): void {
    const watch = this.watches.get(id);
    if (watch !== undefined) this.#drop(watch);
    else if (!this.#ended.delete(id)) return;
    this.#send({ watch_id: id, canceled: true });
    this.settle();
  }

  /** Ends a watch before the revision of an event that an ACL hides from it. */
  #deny(watch: OpenWatch, told: readonly WatchEvent[], { event, revision }: KeyEvent): void {
    const earlier = told.filter(({ kv }) => kv.mod_revision < event.kv.mod_revision);
    if (earlier.length > 0) this.#tellEvents(watch, earlier, revision - 1);
    // This audits the denial, unless the key is gone or visible again.
    if (this.#confirm(watch))
      this.#end(watch, { cancel_reason: reasonOf(refusal("permissionDenied")) });
  }

  /** Ends a watch that the client has not cancelled. */
  #end(watch: OpenWatch, why: Pick<Reply, "compact_revision" | "cancel_reason">): void {
    this.#drop(watch);
    if (!this.#isClosed) this.#ended.add(watch.id);
    this.#send({ watch_id: watch.id, canceled: true, ...why });
  }

  #drop(watch: OpenWatch): void {
    if (this.watches.delete(watch.id)) this.#holding.give(watch.bytes);
    this.#behind.delete(watch);
    this.#due?.delete(watch);
    this.#feed.index.delete(watch);
    this.#ahead.delete(watch);
  }

  #leaveBehind(watch: OpenWatch, first: number): void {
    watch.next = Math.max(watch.next, first);
    if (watch.next < this.#feed.next) this.#behind.add(watch);
  }

  /** Like `#inSteps`, for work that all streams begin together. */
  #inTurns(visit: (watch: OpenWatch) => void): void {
    if (this.watches.size === 0) return;
    this.#call.caller.flow.run(requestCost, () => this.#inSteps(visit));
  }

  /** Visits all watches in steps, letting the node run other work in between. */
  #inSteps(
    visit: (watch: OpenWatch) => void,
    rest: Iterator<OpenWatch> = this.watches.values(),
  ): void {
    for (let count = 0; count < stepWatches; count += 1) {
      const next = rest.next();
      if (next.done === true) return;
      visit(next.value);
    }
    this.#call.caller.flow.run(requestCost, () => this.#inSteps(visit, rest));
  }

  /** The watch id that the client requested, or the next free id; undefined if the id is in use. */
  #idFor(wanted: bigint): bigint | undefined {
    if (wanted !== 0n) return this.watches.has(wanted) ? undefined : wanted;
    do this.#lastId += 1n;
    while (this.watches.has(this.#lastId));
    return this.#lastId;
  }

  #tellEvents(
    { id, wantsFragments }: OpenWatch,
    events: readonly WatchEvent[],
    revision: number,
  ): void {
    this.#count(events);
    if (this.#isCatchingUp) for (const event of events) this.#replayedBytes += sizeOf(event);
    if (!wantsFragments) return this.#send({ watch_id: id, events }, revision);
    const parts: WatchEvent[][] = [[]];
    let bytes = 0;
    for (const event of events) {
      const size = sizeOf(event);
      if (bytes > 0 && bytes + size > fragmentBytesMax) {
        parts.push([]);
        bytes = 0;
      }
      parts.at(-1)?.push(event);
      bytes += size;
    }
    for (const [place, part] of parts.entries()) {
      this.#send({ watch_id: id, events: part, fragment: place < parts.length - 1 }, revision);
    }
  }

  #count(events: readonly WatchEvent[]): void {
    if (this.#account === undefined) return;
    this.#account.received(events.reduce((bytes, event) => bytes + sizeOf(event), 0));
    if (this.#account.mayReceive) return;
    this.#isHeld = true;
    this.#feed.hold(this);
  }

  #send(response: Reply, revision: number = this.#feed.next - 1): void {
    const header = this.#store.watchHeader(revision);
    if (!this.#call.send({ header, ...response, watch_id: bitsOf(response.watch_id) }))
      this.#isBlocked = true;
  }

  #unblock(): void {
    if (!this.#isBlocked) return;
    this.#isBlocked = false;
    keepOnly(this.#call.caller, []);
    this.resume();
  }

  /** Catches up the unsynced watches, reading one part of the history per step. */
  resume(): void {
    if (this.#isCatchingUp || this.isBlocked) return;
    if (this.#behind.size === 0) return this.settle();
    this.#isCatchingUp = true;
    this.#call.caller.flow.run(requestCost, () => this.#catchUp());
  }

  /** Sends one part of the history once there is memory. It counts until the client reads it. */
  #catchUp(): void {
    const memory = memoryOf(this.#call.caller);
    const retry = (): void => void this.#call.caller.flow.run(requestCost, () => this.#catchUp());
    // Hundreds of waits expire together, so each asks again in a turn of its own.
    const onTurn = (isGranted: boolean): void => (isGranted ? this.#catchUp() : retry());
    if (this.#feed.pace.rests(retry) || !memory.ask(largeAnswerBytes, onTurn)) return;
    const sinceMs = this.#store.clock.nowMs();
    const [watch] = this.#call.caller.signal.aborted ? [] : this.#behind;
    this.#replayedBytes = this.#readingBytes = 0;
    try {
      if (watch !== undefined && !this.isBlocked) this.#tellMissed(watch);
      this.#feed.pace.ended(sinceMs);
      // A client that reads nothing must not keep events alive. The history has them too.
      if (this.isBlocked) this.#due = undefined;
      memory.hold(this.#isBlocked ? this.#replayedBytes : this.#readingBytes);
      this.#isCatchingUp = false;
      if (!this.#call.caller.signal.aborted) this.resume();
    } catch (error) {
      this.close(error as Error);
    }
  }

  #tellMissed(watch: OpenWatch): void {
    if (this.#due?.has(watch) !== true) return this.#feed.catchUp(watch, this.#behind);
    let left = stepEvents;
    for (const [next, [events, upTo]] of this.#due) {
      this.tell(next, events, upTo);
      left -= events.length;
      if (left <= 0 || this.isBlocked || this.#readingBytes > 0) return;
    }
  }
}

/** Whether a response with these events is small. Only JSON makes a copy of a large value. */
function isSmall(
  { wantsBefore }: OpenWatch,
  events: readonly KeyEvent[],
  { way }: Caller,
): boolean {
  const sharedBytesMin = way === "etcd-json" ? Infinity : largeMessageBytes;
  let bytes = 0;
  let cost = 0;
  for (const { event, replaced } of events) {
    const own = event.kv.value?.byteLength ?? 0;
    const former = wantsBefore && replaced ? dataLengthOf(replaced) : 0;
    if (wantsBefore) cost += readCostOf(replaced);
    bytes += 64 + event.kv.key.byteLength;
    bytes += (own < sharedBytesMin ? own : 0) + (former < sharedBytesMin ? former : 0);
  }
  return bytes < largeAnswerBytes && cost <= stepReadBytes;
}

function unfit(why: string): EtcdError {
  return new EtcdError(StatusCode.INVALID_ARGUMENT, `mvcc: ${why}`);
}

/**
 * The cancel reason for a watch, with etcd's wording. Errors other than refusals end the stream.
 */
function reasonOf(error: unknown): string {
  if (!(error instanceof EtcdError)) throw error;
  const { meridianCode, code, message } = error;
  if (meridianCode !== "PERMISSION_DENIED" && meridianCode !== "UNAUTHENTICATED") return message;
  return `rpc error: code = ${codeNames.get(code)} desc = ${message}`;
}

function sizeOf({ kv, prev_kv: before }: WatchEvent): number {
  const own = kv.key.byteLength + (kv.value?.byteLength ?? 0);
  return own + (before?.value.byteLength ?? 0) + 128;
}
