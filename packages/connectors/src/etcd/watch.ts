import type { BackendListener } from "@meridian/backends";
import { numberOf, type WatchEvent, type WatchResponse } from "@meridian/doors/etcd-protocol";

import { type EtcdConnection, refusalOf } from "./connection.ts";
import type { EtcdRange } from "./keys.ts";
import { ProgressCheck } from "./progress-check.ts";

/** Above this many events or bytes, the stream is paused until they are consumed. */
const eventsMax = 10_000;
const eventBytesMax = 32 << 20;
/** Retry interval for progress requests, which etcd ignores while a watch is lagging. */
const progressMs = 20;
/** Number of unanswered progress requests after which the watch is first reopened. */
const unansweredMax = 50;

/** Ends a watch whose events etcd no longer has. */
export class CompactedError extends Error {
  override readonly name = "CompactedError";
}

interface Awaited {
  readonly revision: number;
  /** Set if the note was written in that revision. With "or events", any event ends the wait. */
  readonly sign: "note" | "note or events" | undefined;
  readonly done: (error?: Error) => void;
}

/**
 * Collects the events of a range from a start revision, and confirms that none is missing up to a
 * later revision.
 *
 * Revisions without an event in the range leave gaps. etcd's response to a progress request
 * confirms that these gaps hide no events. Before 3.4.25 and 3.5.8 that response can overtake
 * events, so a `ProgressCheck` must agree. If there is a note, the request waits for the note's own
 * event on the same stream, by which time the range's events have usually ended the wait.
 */
export class EtcdWatch {
  readonly #connection: EtcdConnection;
  readonly #ranges: readonly EtcdRange[];
  #stream: ReturnType<EtcdConnection["watches"]>;
  readonly #listener: BackendListener;
  /** Watch ids: first that of the range, then that of the note. */
  #ids: number[] = [];
  #events: WatchEvent[] = [];
  #bytes = 0;
  /** Events of a response that is not complete yet. */
  #fragments: WatchEvent[] = [];
  /** Revision up to which all events of the range have arrived. */
  #seen: number;
  #noted = 0;
  #check: ProgressCheck | undefined;
  #awaited: Awaited | undefined;
  #asking: NodeJS.Timeout | undefined;
  /** Intervals of `#asking` since the last response with events. */
  #unanswered = 0;
  #failure: Error | undefined;

  constructor(
    connection: EtcdConnection,
    ranges: readonly EtcdRange[],
    revision: number,
    listener: BackendListener,
  ) {
    this.#seen = revision;
    this.#listener = listener;
    this.#connection = connection;
    this.#ranges = ranges;
    this.#stream = this.#open();
  }

  get seen(): number {
    return this.#seen;
  }

  /** Resolves when all events up to a revision have arrived. */
  reach(revision: number, sign?: Awaited["sign"]): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== undefined) return reject(this.#failure);
      const done = (error?: Error): void => {
        clearInterval(this.#asking);
        this.#awaited = undefined;
        this.#asking = undefined;
        if (error === undefined) resolve();
        else reject(error);
      };
      this.#awaited = { revision, sign, done };
      this.#stream.resume();
      this.#look();
    });
  }

  /**
   * Removes and returns the events up to a revision.
   * @throws {Error} if the watch has ended.
   */
  take(revision: number): readonly WatchEvent[] {
    if (this.#failure !== undefined) throw this.#failure;
    const later = this.#events.findIndex(({ kv }) => numberOf(kv.mod_revision) > revision);
    const taken = this.#events.splice(0, later < 0 ? Infinity : later);
    for (const { kv } of taken) this.#bytes -= kv.value?.byteLength ?? 0;
    this.#stream.resume();
    return taken;
  }

  close(): void {
    this.#failure ??= new Error("the connection was closed");
    this.#awaited?.done(this.#failure);
    this.#stream.cancel();
  }

  #open(): ReturnType<EtcdConnection["watches"]> {
    const stream = this.#connection.watches();
    const isUsed = (): boolean => stream === this.#stream;
    stream.on("error", (error) => isUsed() && this.#end(refusalOf(error)));
    stream.on("end", () => isUsed() && this.#end(new Error("the server ended the watch")));
    stream.on("data", (response: WatchResponse) => isUsed() && this.#onResponse(response));
    this.#ids = [];
    this.#fragments = [];
    const [keys] = this.#connection.hasEarlyProgress ? this.#ranges : [];
    this.#check = keys && new ProgressCheck(this.#connection, keys, this.#seen);
    for (const range of this.#ranges) {
      const create_request = { ...range, start_revision: this.#seen + 1, fragment: true };
      stream.write({ create_request });
    }
    return stream;
  }

  #end(error: Error): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    this.close();
    this.#listener.onLost(error);
  }

  #onResponse(response: WatchResponse): void {
    const { events = [], header } = response;
    const id = numberOf(response.watch_id);
    if (numberOf(response.compact_revision) !== 0) {
      return this.#end(
        new CompactedError("the server has compacted changes that were not read yet"),
      );
    }
    if (response.canceled === true) {
      return this.#end(new Error(response.cancel_reason || "the server ended the watch"));
    }
    const revision = numberOf(events.at(-1)?.kv.mod_revision);
    if (events.length > 0) this.#unanswered = 0;
    if (response.created === true) this.#ids.push(id);
    else if (events.length === 0) this.#onProgress(numberOf(header.revision));
    else if (id !== this.#ids[0]) this.#noted = revision;
    else if (response.fragment === true) this.#fragments = this.#fragments.concat(events);
    else this.#onEvents(this.#fragments.concat(events), revision);
    this.#look();
  }

  #onEvents(events: readonly WatchEvent[], revision: number): void {
    this.#fragments = [];
    for (const event of events) {
      this.#events.push(event);
      this.#check?.add(event);
      this.#bytes += event.kv.value?.byteLength ?? 0;
    }
    this.#seen = Math.max(this.#seen, revision);
    const isFull = this.#events.length > eventsMax || this.#bytes > eventBytesMax;
    if (isFull && this.#awaited === undefined) this.#stream.pause();
    this.#listener.onChanged();
  }

  #onProgress(revision: number): void {
    const { revision: wanted = Infinity } = this.#awaited ?? {};
    if (this.#asking === undefined || revision < wanted) return;
    if (this.#check === undefined) this.#seen = Math.max(this.#seen, wanted);
    else void this.#confirm(this.#check, wanted);
  }

  async #confirm(check: ProgressCheck, revision: number): Promise<void> {
    this.#unanswered = 0;
    try {
      if (await check.confirms(revision)) this.#seen = Math.max(this.#seen, revision);
      this.#look();
    } catch (error) {
      // Events may have made the check needless.
      if (this.#seen >= revision) return;
      const { message } = error as Error;
      this.#end(message.includes("compacted") ? new CompactedError(message) : (error as Error));
    }
  }

  #look(): void {
    if (this.#awaited === undefined) return;
    const { revision, sign, done } = this.#awaited;
    // The leader already knows the changes of its own transaction.
    if (sign !== undefined && this.#seen === revision - 1) this.#seen = revision;
    if (this.#seen >= revision) return done();
    if (sign === "note or events" && this.#events.length > 0) return done();
    if (this.#asking === undefined && (sign === undefined || this.#noted >= revision)) this.#ask();
  }

  /**
   * Requests progress until the wait ends. If etcd 3.4.25 to 3.4.30 or 3.5.8 to 3.5.12 is asked
   * while a watch catches up, it ignores all requests on that stream until the next event. So a
   * silent stream is replaced, and the new one gets time to catch up: twice as much each time.
   */
  #ask(): void {
    let patience = unansweredMax;
    let pause = 0;
    const ask = (): void => {
      this.#unanswered += 1;
      if (this.#unanswered > patience) {
        const silent = this.#stream;
        this.#stream = this.#open();
        this.#unanswered = 0;
        pause = patience / 2;
        patience = patience * 2;
        silent.cancel();
      } else if (this.#unanswered > pause) this.#stream.write({ progress_request: {} });
    };
    this.#unanswered = 0;
    this.#asking = setInterval(ask, progressMs);
    ask();
  }
}
