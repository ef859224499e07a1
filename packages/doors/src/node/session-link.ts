import {
  type Encodable,
  errorCodeName,
  type IError,
  type IHello,
  type IRequest,
  type IResponse,
  type IServerFrame,
  type IWatchEvents,
  type IWelcome,
  MeridianError,
  Response,
} from "@meridian/wire";
import type { NodeAccess, NodeStream, Visitor } from "./access.ts";
import { Branches, movedTo, type Settle } from "./branches.ts";

/** Events of a session, for its owner. */
export interface SessionEvents {
  /** The session is open: requests are done from now on. */
  welcome(welcome: IWelcome): void;
  /** Events of watches between two answers, in their order. */
  events(events: readonly IWatchEvents[]): void;
  /** Requests that the node had no room for are about to be sent again. That renews the session. */
  retrying?(): void;
  /** The stream has ended, perhaps with a reason. Nothing follows. */
  ended(reason: IError | undefined): void;
  /** A fault of the door itself. The stream has ended; no other session is disturbed. */
  failed(error: unknown): void;
}

interface Open {
  readonly request: Encodable<IRequest>;
  readonly settle: Settle;
  isAnswered: boolean;
}

/**
 * Numbers between the writes of two streams of a session. The node may not know yet how many of the
 * first it has applied; those of the second must not pass for repetitions.
 */
const sequenceGap = 2 ** 20;
const retryMs = 50;
/** Data of the writes of a session that wait while a zone moves. */
const movingBytesMax = 16 * 1024 * 1024;
/** Their number; the doors have lower limits for all requests without an answer. */
const movingMax = 10_000;

/**
 * A session of a node, for a door: numbers requests, collects those of one turn in a frame, finds
 * the answers to them, and brings writes again that the node had no room for, in their order.
 */
export class SessionLink {
  readonly #events: SessionEvents;
  readonly #stream: NodeStream;
  readonly #open = new Map<number, Open>();
  /** Writes without an answer, the oldest first. */
  readonly #writes: Open[] = [];
  #unsent: Encodable<IRequest>[] = [];
  readonly #branches: Branches;
  /** Requests of a zone that moves, and writes behind them. */
  #moving: Pick<Open, "request" | "settle">[] = [];
  #movingBytes = 0;
  /** Refused for want of room. */
  #refused: Encodable<IRequest>[] = [];
  #retry: NodeJS.Timeout | undefined;
  #arrival: NodeJS.Timeout | undefined;
  #lastId = 0;
  #lastSequence = 0;
  #isOver = false;

  constructor(node: NodeAccess, visitor: Visitor, hello: Encodable<IHello>, events: SessionEvents) {
    this.#events = events;
    this.#stream = node.session(
      { onFrame: (frame) => this.#take(frame), onClose: (error) => this.#end(reasonOf(error)) },
      visitor,
    );
    this.#stream.send({ hello });
    this.#branches = new Branches({
      reach: (cluster) => node.elsewhere?.(cluster),
      connect: (there, told) => {
        const quiet = { events: () => undefined, failed: (error: unknown) => events.failed(error) };
        return new SessionLink(there, visitor, { ...hello, create: true }, { ...quiet, ...told });
      },
      onLost: (reason) => this.#end(reason),
    });
  }

  /** An id for a request, for those who have to know it beforehand. */
  nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  /** Takes a request, which belongs to the link from here on; `flush` sends it. */
  submit(request: Encodable<IRequest>, settle: Settle): void {
    const { create, set, delete: remove, multi, setAccess } = request;
    const isWrite = (create ?? set ?? remove ?? multi ?? setAccess) !== undefined;
    if (isWrite && this.#moving.length > 0) return this.#hold(request, settle);
    if (request.ping !== undefined) this.#branches.ping();
    const id = request.id ?? this.nextId();
    if (isWrite) this.#lastSequence += 1;
    const { seen } = this.#branches;
    const after =
      isWrite || seen.length === 0 ? request.after : [...(request.after ?? []), ...seen];
    const numbered = { ...request, id, after, sequence: isWrite ? this.#lastSequence : 0 };
    const open = { request: numbered, settle, isAnswered: false };
    this.#open.set(id, open);
    if (isWrite) this.#writes.push(open);
    this.#unsent.push(numbered);
  }

  /** Sends what was submitted. */
  flush(): void {
    if (this.#unsent.length === 0 || this.#isOver) return;
    const requests = this.#unsent;
    this.#unsent = [];
    this.#stream.send({ requests, acknowledged: this.#acknowledged() });
  }

  /** The client has taken everything that was sent to it. */
  drained(): void {
    this.#stream.drained?.();
  }

  /** Ends the session itself. `ended` follows. */
  goodbye(): void {
    this.flush();
    this.#branches.goodbye();
    this.#stream.send({ goodbye: true });
  }

  /** Ends the stream; the session goes on until its timeout. `ended` does not follow. */
  close(): void {
    this.#stop();
    this.#stream.close();
  }

  /** Answers up to this write have arrived. */
  #acknowledged(): number {
    return (this.#writes[0]?.request.sequence ?? this.#lastSequence + 1) - 1;
  }

  #take(frame: IServerFrame): void {
    try {
      this.#onFrame(frame);
    } catch (error) {
      this.close();
      this.#events.failed(error);
    }
  }

  #onFrame({ welcome, responses, events, farewell }: IServerFrame): void {
    if (this.#isOver) return;
    if (welcome !== undefined) {
      this.#lastSequence = welcome.appliedSequence + sequenceGap;
      this.#events.welcome(welcome);
    }
    let next = 0;
    let between: IWatchEvents[] = [];
    for (const told of events) {
      const end = responses.length - told.laterResponses;
      if (next < end && between.length > 0) {
        this.#events.events(between);
        between = [];
      }
      for (; next < end; next += 1) this.#answer(responses[next]);
      between.push(told);
    }
    if (between.length > 0) this.#events.events(between);
    for (; next < responses.length; next += 1) this.#answer(responses[next]);
    if (farewell !== undefined) this.#end(farewell);
  }

  #answer(response: IResponse | undefined): void {
    const open = response === undefined ? undefined : this.#open.get(response.id);
    if (open === undefined || response === undefined) return;
    const { error } = response;
    if (
      error !== undefined &&
      errorCodeName(error.code) === "OVERLOADED" &&
      error.hint !== "watchesMax"
    ) {
      return this.#again(open.request, error.retryAfterMs);
    }
    this.#open.delete(response.id);
    open.isAnswered = true;
    // An idle client must not keep the data of its last write in memory.
    while (this.#writes[0]?.isAnswered === true) this.#writes.shift();
    if (!this.#redirect(open, response)) open.settle(response);
  }

  /** Brings a request to the cluster that owns its path, or will. False: it was answered here. */
  #redirect({ request, settle }: Open, response: IResponse): boolean {
    const cluster = movedTo(response);
    if (cluster === undefined || request.watch !== undefined) return false;
    const afterMs = response.error?.retryAfterMs ?? 0;
    if (this.#moving.length === 0 && afterMs === 0) {
      return this.#branches.take(cluster, request, settle);
    }
    this.#hold({ ...request, id: undefined }, settle);
    this.#arrival ??= setTimeout(() => {
      this.#arrival = undefined;
      const moved = this.#moving;
      this.#moving = [];
      this.#movingBytes = 0;
      for (const { request: again, settle: answer } of moved) this.submit(again, answer);
      this.flush();
    }, afterMs || retryMs);
    return true;
  }

  /** Keeps a request until its zone has moved. Beyond the limits its client has to try again. */
  #hold(request: Encodable<IRequest>, settle: Settle): void {
    const bytes = dataBytesOf(request);
    const isFull = this.#movingBytes + bytes > movingBytesMax || this.#moving.length >= movingMax;
    if (isFull && this.#moving.length > 0) return settle(crowded);
    this.#moving.push({ request, settle });
    this.#movingBytes += bytes;
  }

  /** All that was refused goes out together: a part of it would overtake the rest. */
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
    this.#stop();
    this.#events.ended(reason);
  }

  #stop(): void {
    this.#isOver = true;
    clearTimeout(this.#retry);
    clearTimeout(this.#arrival);
    this.#branches.close();
  }
}

const crowded = Response.decode(
  Response.encode({
    error: new MeridianError("OVERLOADED", "too many writes wait while their zone moves").toWire(),
  }),
);

function dataBytesOf({ create, set, multi }: Encodable<IRequest>): number {
  const parts = multi?.operations ?? [{ create, set }];
  return parts.reduce((sum, { create: made, set: changed }) => {
    return sum + (made?.data?.byteLength ?? 0) + (changed?.data?.byteLength ?? 0);
  }, 0);
}

/** Why a stream broke; undefined: it ended in good order. */
function reasonOf(error: Error | undefined): IError | undefined {
  if (error === undefined) return undefined;
  return (
    error instanceof MeridianError ? error : new MeridianError("UNKNOWN", error.message)
  ).toWire();
}
