import type { Place } from "@meridian/routing";
import { type FrameStream, type Liveness, Watchdog } from "@meridian/transport";
import {
  type Encodable,
  type IClientFrame,
  type IHello,
  type IRenewal,
  type IRequest,
  type IResponse,
  type IServerFrame,
  type IWatchEvents,
  type IWelcome,
  MeridianError,
} from "@meridian/wire";
import { PositionMap } from "../causality/position.ts";
import { type ServedBy, servedByOf } from "../operations/receipt.ts";
import { type DraftRequest, pingRequest, requestBytes } from "../operations/request.ts";
import type { Runtime } from "../runtime.ts";
import type { PooledChannel } from "./channel.ts";
import { Heartbeats } from "./heartbeats.ts";

/** Callbacks to the owner of a stream. `onDown` is called exactly once, as the last callback. */
export interface NodeStreamEvents {
  onWelcome(stream: NodeStream, welcome: IWelcome): void;
  onResponse(stream: NodeStream, response: IResponse): void;
  onWatchEvents(stream: NodeStream, events: IWatchEvents): void;
  onDown(stream: NodeStream, error: MeridianError): void;
  /** Called when the zone table has a new version. */
  onZones(version: number): void;
  /** Called when the node is busy and redirects the client to another member of its cluster. */
  onMoveAsked(stream: NodeStream, node: string): void;
  /** Called when the node has announced a new leader. */
  onLeader(stream: NodeStream): void;
  /** Returns the interval between heartbeats if the client is idle, and otherwise 0. */
  restMs(): number;
  /** See `WatchdogOptions.waitedMs`. */
  waitedMs(): number;
  /** Returns when the client gives its session up; Infinity if it has none. */
  expiresAtMs(): number;
  /** Returns the highest session sequence number up to which every response has arrived. */
  acknowledged(): number;
}

/** Options for a stream. */
export interface NodeStreamOptions {
  readonly runtime: Runtime;
  readonly view: Liveness;
  readonly pooled: PooledChannel;
  readonly place: Place;
  readonly hello: IHello;
  /** Timeout for the node to accept the stream. */
  readonly attachTimeoutMs: number;
  /**
   * Idle time after which the client sends a ping. After twice this time, the client abandons the
   * stream. A client with a session also pings when it has sent nothing for this long. For
   * an idle client, `restMs` applies if it is longer.
   */
  readonly pingIntervalMs: number;
  readonly events: NodeStreamEvents;
}

/** A frame that was sent. */
interface SentFrame {
  /** Id of the frame's last request, or 0 if it has none. */
  readonly lastId: number;
  readonly sentAtMs: number;
  /** Total bytes sent on the stream up to the end of this frame. */
  readonly endBytes: number;
}

/** Maximum frame size, well below the 4 MiB that servers accept. */
const frameBytesMax = 1 << 20;
const frameRequestsMax = 1_024;
/** Number of bytes in flight to the node above which other frames may be delayed. */
const transferBytesMin = 64 * 1024;
/**
 * Fraction of a duration on the server's clock that is guaranteed to have elapsed on the client's.
 */
const serverClockShare = 0.9;
/**
 * Reads are flushed in batches of this size, so the node can start while the client prepares more.
 */
const eagerReads = 256;

/**
 * A stream to one node. It sends the hello, batches the requests of an event loop turn into one
 * frame, and delivers responses. It does not handle sessions or retries.
 */
export class NodeStream {
  readonly place: Place;
  readonly pooled: PooledChannel;
  /**
   * Positions that responses on this stream have reported. The replica never regresses to an
   * earlier position.
   */
  readonly shown: PositionMap = new PositionMap();
  /** The latest version of the zone table that the node has announced. */
  zonesVersion = 0;
  welcome: IWelcome | undefined;
  /** The leader that the node named last, or "". */
  leader = "";
  servedBy: ServedBy | undefined;
  readonly openedAtMs: number;
  /** When data last arrived or, if none has, when the stream was opened. */
  heardAtMs: number;
  /**
   * Whether the node ended the stream with its own error. If that happened before the welcome, it
   * means that the node executed nothing.
   */
  wasDismissed = false;
  /** Whether the node failed to respond in time. */
  hasStalled = false;
  /** Whether it was left early, because another member does better. */
  isSuperseded = false;
  /** Everything sent up to this time has reached the server. -Infinity if nothing is confirmed. */
  confirmedAtMs: number = -Infinity;

  /** The latest time at which the node is known to have renewed the session without a heartbeat. */
  renewedAtMs: number = -Infinity;

  readonly #runtime: Runtime;
  readonly #events: NodeStreamEvents;
  readonly #attachTimeoutMs: number;
  #call: FrameStream<Encodable<IClientFrame>> | undefined;
  /** Frames in flight, preceded by the last frame known to have arrived. */
  readonly #frames: SentFrame[] = [];
  /** Approximate number of bytes sent so far, and the number known to have arrived. */
  #sentBytes = 0;
  #arrivedBytes = 0;
  #isSending = false;
  /** Time of the latest renewal on the node's clock. */
  #renewalAtMs = 0;
  /** See `NodeStreamOptions`. It changes if the server grants a different session timeout. */
  pingIntervalMs: number;
  #hello: IHello | undefined;
  readonly #heartbeats: Heartbeats;
  readonly #watchdog: Watchdog;
  #requests: DraftRequest[] = [];
  #lastId = 0;
  #flushing = false;
  /** When the first frame was sent since data last arrived. */
  #askedAtMs: number;
  /** How long the stream had been quiet when the node came to owe an answer. */
  #quietMs = 0;
  #down = false;

  constructor(options: NodeStreamOptions) {
    this.place = options.place;
    this.pooled = options.pooled;
    this.#runtime = options.runtime;
    this.#events = options.events;
    this.#hello = options.hello;
    this.#attachTimeoutMs = options.attachTimeoutMs;
    this.pingIntervalMs = options.pingIntervalMs;
    this.openedAtMs = this.#runtime.nowMs();
    this.heardAtMs = this.openedAtMs;
    this.#askedAtMs = this.openedAtMs;
    const { runtime, view, place, pooled, hello, events } = options;
    this.#heartbeats = new Heartbeats(runtime, this, hello.sessionId !== 0, () => events.restMs());
    this.#watchdog = new Watchdog(view, view.contactOf(place), {
      limitMs: () => this.#limitMs(),
      waitedMs: () => events.waitedMs(),
      answerWithinMs: () => events.expiresAtMs() - Math.max(this.#askedAtMs, this.heardAtMs),
      isIdle: () => events.restMs() > this.pingIntervalMs,
      unhinderedMs: () =>
        runtime.nowMs() - pooled.transfers.heldUpUntilMs(this.#askedAtMs, pooled.heardAtMs),
      onSilent: (isSuperseded) => this.#giveUp(isSuperseded),
    });
  }

  /**
   * Opens the stream. The hello is sent at the end of the event loop turn, with all requests of
   * that turn. Must be called only once.
   */
  open(): void {
    this.#heartbeats.start();
    const call = this.pooled.channel.session({
      onFrame: (frame) => this.#onFrame(frame),
      onPart: () => this.#onPart(),
      onClose: (error) => this.#onClose(error),
    });
    if (this.#down) return;
    this.#call = call;
    this.#flushLater();
  }

  /** Whether a large amount of sent data may still be in flight to the node. */
  get isSending(): boolean {
    return this.#isSending;
  }

  /** Returns the id for the next request. Ids increase monotonically within a stream. */
  nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  /**
   * Sends a request, batched with other requests in the same event loop turn. The caller must not
   * modify it afterwards.
   */
  send(request: DraftRequest): void {
    if (this.#heartbeats.isResting) this.#heartbeats.start();
    this.#requests.push(request);
    if (!this.#flushing) this.#flushLater();
    else if (this.#requests.length >= eagerReads && this.welcome !== undefined && isRead(request)) {
      this.#flush();
    }
  }

  /** Sends a request that the node answers as soon as it arrives. */
  ping(): void {
    const ping = pingRequest();
    ping.id = this.nextId();
    this.send(ping);
  }

  /**
   * Asks the server to end the session after processing everything that was sent. The server then
   * ends the stream.
   */
  sayGoodbye(): void {
    if (this.#down) return;
    this.#flush();
    const acknowledged = this.#events.acknowledged();
    this.#watchdog.expect();
    this.#call?.send({ hello: undefined, requests: [], acknowledged, goodbye: true });
  }

  /** Tells the node that the caller of a write has left; see `ClientFrame.abandoned`. */
  abandon(sequence: number): void {
    if (this.#down) return;
    this.#flush();
    const acknowledged = this.#events.acknowledged();
    this.#call?.send({ hello: undefined, requests: [], acknowledged, abandoned: sequence });
  }

  /** Closes the stream without notifying the owner. */
  close(): void {
    if (this.#down) return;
    this.#end();
    this.#call?.close();
  }

  /** Closes the stream and notifies the owner. */
  fail(error: MeridianError): void {
    if (this.#down) return;
    this.close();
    this.#events.onDown(this, error);
  }

  #flushLater(): void {
    this.#flushing = true;
    this.#runtime.defer(() => {
      this.#flushing = false;
      if (!this.#down) this.#flush();
    });
  }

  #flush(): void {
    const requests = this.#requests;
    if (requests.length === 0 && this.#hello === undefined) return;
    this.#requests = [];
    let from = 0;
    do {
      const to = this.#frameEnd(requests, from);
      this.#sendFrame(from === 0 && to === requests.length ? requests : requests.slice(from, to));
      from = to;
    } while (from < requests.length);
  }

  #sendFrame(requests: readonly IRequest[]): void {
    const hello = this.#hello;
    this.#hello = undefined;
    const lastId = requests.at(-1)?.id ?? 0;
    const endBytes = this.#sentBytes;
    const sentAtMs = this.#runtime.nowMs();
    this.#frames.push({ lastId, sentAtMs, endBytes });
    if (this.#askedAtMs < this.heardAtMs) this.#askedAtMs = sentAtMs;
    if (this.#watchdog.expect()) this.#quietMs = sentAtMs - this.heardAtMs;
    if (!this.#isSending && endBytes - this.#arrivedBytes >= transferBytesMin) {
      this.#isSending = true;
      this.pooled.transfers.begin(this);
    }
    const acknowledged = this.#events.acknowledged();
    this.#call?.send({ hello, requests, acknowledged, goodbye: false });
  }

  /**
   * Returns the end index of the frame that starts at `from`, given the limits on the number and
   * size of requests.
   */
  #frameEnd(requests: readonly IRequest[], from: number): number {
    let bytes = 0;
    let to = from;
    while (to < requests.length && to - from < frameRequestsMax) {
      const request = requests[to];
      if (request !== undefined) bytes += requestBytes(request);
      if (to > from && bytes > frameBytesMax) break;
      to += 1;
    }
    this.#sentBytes += bytes;
    return to;
  }

  #onPart(): void {
    if (this.#down) return;
    this.heardAtMs = this.#runtime.nowMs();
    this.#quietMs = 0;
    this.#watchdog.heard();
    this.pooled.transfers.moved(this.heardAtMs);
  }

  #onFrame(frame: IServerFrame): void {
    if (this.#down) return;
    this.heardAtMs = this.#runtime.nowMs();
    this.#quietMs = 0;
    const { confirmedAtMs } = this;
    this.pooled.heardAtMs = this.heardAtMs;
    if (frame.welcome !== undefined) this.#onWelcome(frame.welcome);
    if (frame.zonesVersion > 0) this.#onZones(frame.zonesVersion);
    if (frame.renewal !== undefined) this.#onRenewal(frame.renewal);
    if (frame.leader) this.#onLeader(frame.leader);
    this.#onContent(frame);
    this.#watchdog.heard(this.#frames.length > 1 || this.confirmedAtMs < this.sentAtMs);
    if (this.confirmedAtMs > confirmedAtMs)
      this.#watchdog.contact.suspicion.measured(this.heardAtMs - this.confirmedAtMs);
    if (frame.moveTo && !this.#down) this.#events.onMoveAsked(this, frame.moveTo);
    if (frame.farewell === undefined || this.#down) return;
    this.wasDismissed = true;
    this.fail(MeridianError.fromWire(frame.farewell));
  }

  /** Delivers responses and events in the order in which the server sent them. */
  #onContent({ responses, events: reports }: IServerFrame): void {
    let answered = 0;
    const answerTo = (end: number): void => {
      for (; answered < end; answered += 1) {
        const response = responses[answered];
        // The owner may have moved to another stream, which uses the same ids for other requests.
        if (this.#down || response === undefined) return;
        this.#confirm(response.id);
        this.#note(response);
        this.#events.onResponse(this, response);
      }
    };
    for (const events of reports) {
      answerTo(responses.length - events.laterResponses);
      if (this.#down) return;
      this.shown.addAll(events.positions);
      this.#events.onWatchEvents(this, events);
    }
    answerTo(responses.length);
  }

  #onLeader(leader: string): void {
    this.leader = leader;
    this.#watchdog.contact.named(leader);
    if (!this.#down) this.#events.onLeader(this);
  }

  #onZones(version: number): void {
    this.zonesVersion = version;
    this.#events.onZones(version);
  }

  #onWelcome(welcome: IWelcome): void {
    this.welcome = welcome;
    this.leader = welcome.leader;
    this.#watchdog.contact.named(welcome.leader);
    this.servedBy = servedByOf(welcome);
    this.#confirm(0);
    if (welcome.zonesVersion > 0) this.#onZones(welcome.zonesVersion);
    this.#events.onWelcome(this, welcome);
  }

  /**
   * Records a lease renewal. The node read the request after it was sent, so the renewal is at
   * least `afterMs` later. If the request had to wait, the previous renewal gives the better bound.
   */
  #onRenewal({ request, afterMs, atMs }: IRenewal): void {
    this.#confirm(request);
    const byRequest = (this.#frames[0]?.sentAtMs ?? -Infinity) + afterMs * serverClockShare;
    const byRenewal = this.renewedAtMs + (atMs - this.#renewalAtMs) * serverClockShare;
    this.renewedAtMs = Math.min(this.heardAtMs, Math.max(byRequest, byRenewal));
    this.#renewalAtMs = atMs;
  }

  #note(response: IResponse): void {
    if (this.welcome === undefined) return;
    if (response.index > 0) {
      this.shown.add(this.welcome.cluster, this.welcome.incarnation, response.index);
    }
    if (response.positions.length > 0) this.shown.addAll(response.positions);
  }

  /** Marks the frame that carried a request as received, since the response proves its arrival. */
  #confirm(id: number): void {
    const frames = this.#frames;
    let first = frames[0];
    while (first !== undefined && first.lastId < id) {
      frames.shift();
      first = frames[0];
    }
    if (first === undefined) return;
    this.#arrivedBytes = first.endBytes;
    if (this.#isSending && this.#sentBytes - first.endBytes < transferBytesMin) {
      this.#isSending = false;
      this.pooled.transfers.end(this, this.heardAtMs);
    }
    if (first.sentAtMs > this.confirmedAtMs) this.confirmedAtMs = first.sentAtMs;
  }

  #onClose(error: Error | undefined): void {
    if (this.#down) return;
    this.#end();
    this.#events.onDown(this, streamError(error, this.place));
  }

  #end(): void {
    this.#down = true;
    this.#heartbeats.stop();
    this.#watchdog.stop();
    this.pooled.transfers.end(this, this.heardAtMs);
  }

  /** When the last frame was sent. */
  get sentAtMs(): number {
    return this.#frames.at(-1)?.sentAtMs ?? this.openedAtMs;
  }

  /**
   * The silence that the client's timeouts permit. For an idle client, no caller is waiting, and
   * leaving a node that is only busy adds to the work of its cluster. A node that has sent anything
   * on the connection in the meantime is such a node, and gets twice the time.
   */
  #limitMs(): number {
    const { pingIntervalMs, pooled } = this;
    const restMs = this.#events.restMs();
    const idleMs = pooled.heardAtMs > this.#askedAtMs ? restMs : restMs / 2;
    if (restMs > pingIntervalMs) return Math.max(idleMs, this.#attachTimeoutMs);
    if (this.welcome === undefined) return this.#attachTimeoutMs;
    return 2.25 * pingIntervalMs - Math.min(pingIntervalMs, this.#quietMs);
  }

  #giveUp(isSuperseded: boolean): void {
    const why = this.welcome === undefined ? "is not responding" : "stopped responding";
    this.hasStalled = true;
    this.isSuperseded = isSuperseded;
    this.fail(new MeridianError("REGION_UNAVAILABLE", `${describe(this.place)} ${why}`));
  }
}

/**
 * Whether a request is a read. Writes benefit from batching, because servers persist all writes in
 * a frame with one fsync.
 */
function isRead({ get, exists, children }: DraftRequest): boolean {
  return get !== undefined || exists !== undefined || children !== undefined;
}

function streamError(error: Error | undefined, place: Place): MeridianError {
  if (error instanceof MeridianError) return error;
  const why = error === undefined ? "ended the stream" : error.message;
  const options = error === undefined ? {} : { cause: error };
  return new MeridianError("REGION_UNAVAILABLE", `${describe(place)}: ${why}`, options);
}

function describe(place: Place): string {
  return `node ${place.node} at ${place.address}`;
}
