import { isWrite } from "@meridian/transport";
import type { Jumps } from "@meridian/tree";
import {
  type Encodable,
  type IError,
  type IHello,
  type IRequest,
  type IResponse,
  type IServerFrame,
  type IWatchEvents,
  type IWelcome,
  MeridianError,
} from "@meridian/wire";
import { nameOf, type NodeStream, type Settle, type Visitor } from "./access.ts";
import type { SessionNode, Way } from "./clusters.ts";
import { OlderNode } from "./older-node.ts";

/** Callbacks for a session's events in one cluster. */
export interface StreamEvents {
  /** Called when the session is open and requests may be submitted. */
  welcome(welcome: IWelcome): void;
  /** Called with the watch events that arrive between two responses, in order. */
  events(events: readonly IWatchEvents[]): void;
  /** Called before delayed requests are resent, which renews the session. */
  retrying?(): void;
  /**
   * Called when the stream has ended, with the reason if there is one. No further events follow.
   */
  ended(reason: IError | undefined): void;
  /**
   * Called on an internal error in the door. The stream has ended; other sessions are unaffected.
   */
  failed(error: unknown): void;
}

/** Options for opening a stream. */
export interface StreamOptions {
  readonly way: Way;
  /** Timeout for a member's response, or undefined for no timeout. */
  readonly responseTimeoutMs: number | undefined;
  readonly visitor: Visitor;
  readonly hello: Encodable<IHello>;
  /** Returns ids that are unique within the client's connection. */
  readonly nextId: () => number;
}

interface Open {
  readonly request: Encodable<IRequest>;
  readonly settle: Settle;
  isAnswered: boolean;
}

/**
 * The gap in sequence numbers between consecutive streams of a session. The node may not have
 * applied all writes from the old stream yet, and writes on the new stream must not be mistaken for
 * retries.
 */
const sequenceGap = 2 ** 20;
const retryMs = 50;
const silent = new MeridianError("NOT_LEADER", "no member of the cluster is responding");

/**
 * A session's stream to one cluster. It numbers requests, batches each turn's requests into one
 * frame, and matches responses to requests. Requests rejected due to overload are retried in order.
 */
export class ClusterStream {
  /** The cluster's welcome message; undefined until the session is open. */
  welcome: IWelcome | undefined;
  /** The cluster's zxid jumps, complete at least up to the latest response. */
  jumps: Jumps = [];
  /** The index of the entry that ended the session; 0 if it is not known. */
  endIndex = 0;
  readonly #options: StreamOptions;
  #events: StreamEvents;
  #stream: NodeStream | undefined;
  #older: OlderNode | undefined;
  /** Ends the wait for a member's welcome, so that no other member is tried. */
  #stay: (() => void) | undefined;
  /** Handles the end of the stream to the current member. */
  #lose: (reason: IError | undefined) => void = () => undefined;
  /** Why the latest member did not open the session. */
  #refusal: IError | undefined = silent.toWire();
  readonly #open = new Map<number, Open>();
  /** Unanswered writes, oldest first. */
  readonly #writes: Open[] = [];
  #unsent: Encodable<IRequest>[] = [];
  /** Requests that were rejected due to overload. */
  #refused: Encodable<IRequest>[] = [];
  #retry: NodeJS.Timeout | undefined;
  /** Timeout for the welcome, or for the confirmation that the session has ended. */
  #responseTimer: NodeJS.Timeout | undefined;
  /** How many of the visitor's identities have been sent to the node. */
  #identities = 0;
  #lastSequence = 0;
  #isOver = false;

  constructor(options: StreamOptions, events: StreamEvents) {
    this.#options = options;
    this.#events = events;
    options
      .way((node, signal) => this.#greet(node, signal))
      .catch((error: unknown) => {
        if (error instanceof MeridianError) this.#end(this.#refusal);
        else this.#fail(error);
      });
  }

  /** Queues a request and takes ownership of it. `flush` sends it. */
  submit(request: Encodable<IRequest>, settle: Settle): void {
    if (this.#older === undefined) this.#submit(request, settle);
    else this.#older.submit(request, settle);
  }

  /**
   * Sends the queued requests, and any identities that the visitor has authenticated since the last
   * frame.
   */
  flush(): void {
    const { identities = [] } = this.#options.visitor;
    const visitor = identities.length === this.#identities ? undefined : { identities };
    if (this.#unsent.length === 0 && visitor === undefined) return;
    if (this.#isOver || this.welcome === undefined) return;
    const requests = this.#unsent;
    this.#unsent = [];
    this.#identities = identities.length;
    const acknowledged = (this.#writes[0]?.request.sequence ?? this.#lastSequence + 1) - 1;
    this.#stream?.send({ requests, acknowledged, visitor });
  }

  /** Reports that the client has read everything that was sent to it. */
  drained(): void {
    this.#stream?.drained?.();
  }

  /** Ends the session, not just the stream. `ended` is called afterwards. */
  goodbye(): void {
    this.flush();
    this.#stream?.send({ goodbye: true });
  }

  /** Ends the session, and calls `done` on completion or timeout. No further events follow. */
  leave(done: () => void): void {
    if (this.#isOver || this.welcome === undefined) {
      this.close();
      return done();
    }
    const nothing = (): void => undefined;
    this.#open.clear();
    this.#events = { welcome: nothing, events: nothing, failed: done, ended: done };
    this.#wait(() => this.#end(undefined));
    this.goodbye();
  }

  /** Closes the stream without calling `ended`. The session remains until it expires. */
  close(): void {
    this.#isOver = true;
    this.#stay?.();
    clearTimeout(this.#retry);
    clearTimeout(this.#responseTimer);
    this.#stream?.close();
  }

  /** Sends the hello to a member. Rejects if another member may give a better answer. */
  #greet(node: SessionNode, signal: AbortSignal | undefined): Promise<void> {
    const { visitor, hello } = this.#options;
    return new Promise((stay, pass) => {
      if (this.#isOver) return stay();
      let isPassed = false;
      const isCurrent = (): boolean => !isPassed && !this.#isOver;
      const lose = (reason: IError | undefined): void => {
        if (!isCurrent()) return;
        if (this.welcome !== undefined || isFinal(reason)) return this.#end(reason);
        isPassed = true;
        this.#refusal = reason;
        this.#stream?.close();
        pass(silent);
      };
      [this.#stay, this.#lose] = [stay, lose];
      signal?.addEventListener("abort", () => lose(silent.toWire()));
      const handler = {
        onFrame: (frame: IServerFrame) => void (isCurrent() && this.#take(frame)),
        onClose: (error: Error | undefined) => lose(reasonOf(error)),
      };
      this.#stream = node.session(handler, visitor);
      this.#identities = visitor.identities?.length ?? 0;
      this.#stream.send({ hello });
      this.#wait(() => lose(silent.toWire()));
    });
  }

  #wait(giveUp: () => void): void {
    const { responseTimeoutMs } = this.#options;
    clearTimeout(this.#responseTimer);
    if (responseTimeoutMs !== undefined)
      this.#responseTimer = setTimeout(giveUp, responseTimeoutMs);
  }

  #submit(request: Encodable<IRequest>, settle: Settle): void {
    const id = request.id ?? this.#options.nextId();
    const sequence = isWrite(request) ? (this.#lastSequence += 1) : 0;
    const open = {
      request: Object.assign({}, request, { id, sequence }),
      settle,
      isAnswered: false,
    };
    this.#open.set(id, open);
    if (sequence > 0) this.#writes.push(open);
    this.#unsent.push(open.request);
  }

  #take(frame: IServerFrame): void {
    try {
      this.#onFrame(frame);
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    this.close();
    this.#events.failed(error);
  }

  #onFrame({ welcome, responses, events, farewell, endIndex, jumps }: IServerFrame): void {
    if (jumps.length > 0) this.jumps = jumps;
    if (welcome !== undefined) this.#onWelcome(welcome);
    let next = 0;
    let between: IWatchEvents[] = [];
    for (const told of events) {
      const end = responses.length - told.laterResponses;
      if (next < end && between.length > 0) {
        this.#tell(between);
        between = [];
      }
      for (; next < end; next += 1) this.#answer(responses[next]);
      between.push(told);
    }
    if (between.length > 0) this.#tell(between);
    for (; next < responses.length; next += 1) this.#answer(responses[next]);
    if (farewell === undefined) return;
    this.endIndex = endIndex;
    this.#lose(farewell);
  }

  #onWelcome(welcome: IWelcome): void {
    clearTimeout(this.#responseTimer);
    this.#stay?.();
    this.welcome = welcome;
    this.jumps = welcome.jumps;
    this.#lastSequence = welcome.appliedSequence + sequenceGap;
    if (!welcome.hasWholeReads) {
      this.#older = new OlderNode((request, settle) => {
        this.#submit(request, settle);
        queueMicrotask(() => this.flush());
      });
    }
    this.#events.welcome(welcome);
  }

  #tell(events: readonly IWatchEvents[]): void {
    this.#older?.note(events);
    if (!this.#isOver) this.#events.events(events);
  }

  #answer(response: IResponse | undefined): void {
    const open = response && this.#open.get(response.id);
    if (open === undefined || response === undefined || this.#isOver) return;
    const { error, children } = response;
    if (nameOf(error) === "OVERLOADED" && error?.hint !== "watchesMax") {
      return this.#again(open.request, error?.retryAfterMs ?? 0);
    }
    if (children?.more !== true || this.#older !== undefined) this.#open.delete(response.id);
    open.isAnswered = true;
    // Do not retain the data of an idle client's last write in memory.
    while (this.#writes[0]?.isAnswered === true) this.#writes.shift();
    open.settle(response);
  }

  /** Schedules a retry. Rejected requests are resent together, to preserve their order. */
  #again(request: Encodable<IRequest>, afterMs: number): void {
    this.#refused.push(request);
    this.#retry ??= setTimeout(() => {
      this.#retry = undefined;
      this.#events.retrying?.();
      const refused = this.#refused.toSorted((a, b) => (a.id ?? 0) - (b.id ?? 0));
      this.#refused = [];
      this.#unsent = [...refused, ...this.#unsent];
      this.flush();
    }, afterMs || retryMs);
  }

  #end(reason: IError | undefined): void {
    if (this.#isOver) return;
    this.close();
    this.#events.ended(reason);
  }
}

/** Whether an error means that the session has ended, or never belonged to this client. */
export function isRefused(reason: IError | undefined): boolean {
  const code = nameOf(reason);
  return code === "SESSION_EXPIRED" || code === "BAD_ARGUMENTS" || code === "PERMISSION_DENIED";
}

/** Whether every member of the cluster would refuse a hello for the same reason. */
export function isFinal(reason: IError | undefined): boolean {
  return isRefused(reason) || nameOf(reason) === "SESSION_MOVED";
}

/** Converts a stream's error to a close reason; undefined if the stream ended cleanly. */
function reasonOf(error: Error | undefined): IError | undefined {
  if (error === undefined) return undefined;
  return (
    error instanceof MeridianError ? error : new MeridianError("UNKNOWN", error.message)
  ).toWire();
}
