import type { CallerAccount, CallerStream } from "@meridian/serving";
import type { EtcdCalls, Permit } from "../calls/calls.ts";
import { numberOf } from "../protocol/integers.ts";
import type {
  WatchCreateRequest,
  WatchEvent,
  WatchRequest,
  WatchResponse,
} from "../protocol/messages.ts";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import type { StreamCall } from "../server/call.ts";
import type { Store } from "../store/store.ts";
import type { KeyEvent } from "./events.ts";
import { Watch } from "./watch.ts";

/** Bytes of events that one answer of a watch that wants fragments has at most, about. */
const fragmentBytesMax = 1_500_000;
/** Watches of one stream. */
const watchesMax = 100_000;

const denied = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";

/** What a stream needs of the hub that feeds it. */
export interface WatchFeed {
  /** All transactions before this revision have been told to the watches that keep up. */
  readonly next: number;
  /** A watch has to be told what it missed. */
  catchUp(stream: WatchStream, watch: Watch): void;
  /** The client may have no more data for now: `goOn` is asked from time to time. */
  hold(stream: WatchStream): void;
  forget(stream: WatchStream): void;
}

/** The watches of one client's stream. */
export class WatchStream implements CallerStream {
  readonly watches: Map<number, Watch> = new Map();
  readonly #store: Store;
  readonly #feed: WatchFeed;
  readonly #call: StreamCall<WatchRequest, WatchResponse>;
  readonly #calls: EtcdCalls;
  readonly #account: CallerAccount | undefined;
  readonly #permits = new WeakMap<Watch, Permit>();
  #lastId = -1;
  #isBlocked = false;
  /** The client has had as much data as its limits allow. */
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
  }

  /** Takes requests from now on. */
  listen(): void {
    this.#call.listen({
      onMessage: (request) => this.#take(request),
      // A client that has no more to say still wants to be told.
      onEnd: () => undefined,
      onDrain: () => this.#unblock(),
      onClose: () => {
        this.#account?.leave(this);
        this.#feed.forget(this);
      },
    });
  }

  get watchCount(): number {
    return this.watches.size;
  }

  /** The client takes no more for now: what happens meanwhile comes from the history later. */
  get isBlocked(): boolean {
    return this.#isBlocked || this.#isHeld;
  }

  /** Whether the client may have data again. If so, this tells it what it missed. */
  goOn(): boolean {
    if (this.#account?.mayReceive === false) return false;
    this.#isHeld = false;
    this.#resume();
    return !this.#isHeld;
  }

  /** Tells a watch of events, which reach up to a revision. */
  tell(watch: Watch, events: readonly KeyEvent[], upTo: number): void {
    const told: WatchEvent[] = [];
    for (const event of events) {
      const selected = watch.select(event);
      if (selected !== undefined) told.push(selected);
    }
    watch.next = upTo + 1;
    if (told.length > 0) this.#tellEvents(watch, told, upTo);
  }

  /** Ends a watch whose next revision is no longer kept. */
  compact(watch: Watch, revision: number): void {
    this.watches.delete(watch.id);
    const { id: watch_id } = watch;
    this.#send({ watch_id, canceled: true, compact_revision: revision });
  }

  /** All its watches have been told everything. */
  get isLevel(): boolean {
    for (const { next } of this.watches.values()) if (next < this.#feed.next) return false;
    return true;
  }

  /** Says how far the client has been told everything, if it asked and that is so. */
  settle(): void {
    if (!this.#wantsProgress || !this.isLevel || this.isBlocked) return;
    this.#wantsProgress = false;
    this.#send({ watch_id: -1 }, this.#feed.next - 1);
  }

  /** Tells watches that want to hear of it how far they are. */
  progress(): void {
    if (this.isBlocked) return;
    for (const { id, wantsProgress, next } of this.watches.values()) {
      if (wantsProgress && next === this.#feed.next) this.#send({ watch_id: id }, next - 1);
    }
  }

  /** Ends the watches whose caller has lost the right to them. */
  confirmPermits(isInDoubt: (watch: Watch) => boolean = () => true): void {
    for (const watch of this.watches.values()) {
      if (!isInDoubt(watch)) continue;
      try {
        this.#permits.get(watch)?.confirm();
      } catch (error) {
        this.watches.delete(watch.id);
        this.#send({ watch_id: watch.id, canceled: true, cancel_reason: reasonOf(error) });
      }
    }
  }

  /** Ends the stream. */
  close(error?: Error): void {
    this.#call.end(error);
  }

  #take(request: WatchRequest): void {
    const { create_request: create, cancel_request: cancel } = request;
    if (create) return this.#create(create);
    if (cancel) return this.#cancel(numberOf(cancel.watch_id));
    if (!request.progress_request) return;
    this.#wantsProgress = true;
    this.settle();
  }

  #create(request: WatchCreateRequest): void {
    const id = this.#idFor(numberOf(request.watch_id));
    const start = Watch.startOf(request);
    const now = this.#feed.next;
    // What is applied already was before this watch, also where it has not been told yet.
    const watch = new Watch(id ?? -1, request, start > 0 ? start : this.#store.revision + 1);
    try {
      this.#calls.serve("Watch/Create", request, this.#call.caller, (call) => {
        if (id === undefined) throw unfit("duplicate watch ID provided on the WatchStream");
        if (watch.isEmpty) throw unfit("watcher range is empty");
        const isFull = this.watches.size >= watchesMax || this.#account?.refuseWatch();
        if (isFull) throw refusal("tooManyRequests");
        this.#permits.set(watch, this.#calls.permitOf(call));
      });
    } catch (error) {
      const refused = { created: true, canceled: true, cancel_reason: reasonOf(error) };
      return this.#send({ watch_id: -1, ...refused }, now - 1);
    }
    this.watches.set(watch.id, watch);
    this.#send({ watch_id: watch.id, created: true }, now - 1);
    if (watch.next < now) this.#feed.catchUp(this, watch);
  }

  #cancel(id: number): void {
    if (!this.watches.delete(id)) return;
    this.#send({ watch_id: id, canceled: true });
  }

  /** The id that a client chose, or the next free one; undefined: it is taken. */
  #idFor(wanted: number): number | undefined {
    if (wanted !== 0) return this.watches.has(wanted) ? undefined : wanted;
    do this.#lastId += 1;
    while (this.watches.has(this.#lastId));
    return this.#lastId;
  }

  #tellEvents(
    { id, wantsFragments }: Watch,
    events: readonly WatchEvent[],
    revision: number,
  ): void {
    this.#count(events);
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

  #send(response: Omit<WatchResponse, "header">, revision: number = this.#feed.next - 1): void {
    const header = this.#store.header(revision);
    if (!this.#call.send({ header, ...response })) this.#isBlocked = true;
  }

  #unblock(): void {
    if (!this.#isBlocked) return;
    this.#isBlocked = false;
    this.#resume();
  }

  #resume(): void {
    if (this.isBlocked) return;
    for (const watch of this.watches.values()) {
      if (watch.next < this.#feed.next) this.#feed.catchUp(this, watch);
    }
    this.settle();
  }
}

function unfit(why: string): EtcdError {
  return new EtcdError(StatusCode.INVALID_ARGUMENT, `mvcc: ${why}`);
}

/** Why a watch is cancelled, as etcd says it. Errors that are no refusals end the stream. */
function reasonOf(error: unknown): string {
  if (!(error instanceof EtcdError)) throw error;
  const { meridianCode: code, message } = error;
  return code === "PERMISSION_DENIED" || code === "UNAUTHENTICATED" ? denied : message;
}

function sizeOf({ kv, prev_kv: before }: WatchEvent): number {
  const own = kv.key.byteLength + (kv.value?.byteLength ?? 0);
  return own + (before?.value.byteLength ?? 0) + 128;
}
