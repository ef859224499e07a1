import {
  type AcceptedStream,
  type BulkWork,
  type Caller,
  ClientLoad,
  type FrameHandler,
  OpenRequests,
} from "@meridian/transport";
import {
  type Encodable,
  type IClientFrame,
  type IHello,
  type IRequest,
  type IResponse,
  type IServerFrame,
  type IWatch,
  type IWelcome,
  MeridianError,
} from "@meridian/wire";
import type { CallAudit } from "../access/call-audit.ts";
import { identitiesFor } from "../access/identities.ts";
import { refuseOutdated } from "../access/outdated-rules.ts";
import type { CallerAccount } from "../callers/caller-account.ts";
import type { CallerAccounts } from "../callers/caller-accounts.ts";
import type { Clock } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";
import type { OperationMeter } from "../operation-meter.ts";
import { PacedReads } from "../reads/paced-reads.ts";
import { readEphemerals } from "../reads/read-access.ts";
import type { Reads } from "../reads/reads.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import { regionOf } from "../residency.ts";
import { FramePacker } from "../streams/frame-packer.ts";
import type { ScheduledStream, StreamScheduler } from "../streams/stream-scheduler.ts";
import { stuckMs } from "../streams/stuck.ts";
import { endSpan, type Traces, type TraceSpan } from "../traces/traces.ts";
import { SessionWatches, tooSlow } from "../watches/session-watches.ts";
import type { WatchRegistry } from "../watches/watch-registry.ts";
import type { WatchReport } from "../watches/watch-report.ts";
import {
  largeBytesMin,
  type LargeWrites,
  patienceMs,
  writtenBytes,
} from "../writes/large-writes.ts";
import { defaultDeadlineMs, type Writes } from "../writes/writes.ts";
import { type BacklogOwner, RequestBacklog } from "./request-backlog.ts";
import { SessionOrder } from "./session-order.ts";
import { SessionWrites } from "./session-writes.ts";

/** What a client stream needs of its node. */
export interface StreamHost {
  readonly member: ServingNode;
  readonly reads: Reads;
  readonly writes: Writes;
  readonly watches: WatchRegistry;
  readonly scheduler: StreamScheduler;
  readonly bulk: BulkWork;
  readonly largeWrites: LargeWrites;
  readonly clock: Clock;
  /** Counts operations; undefined when nothing measures them. */
  readonly meter: OperationMeter | undefined;
  /** Records traces; undefined when nothing does. */
  readonly traces: Traces | undefined;
  /** Records what clients do; undefined when nothing keeps it. */
  readonly audit: CallAudit | undefined;
  /** What each caller uses; undefined when callers have no limits of their own. */
  readonly accounts: CallerAccounts | undefined;
  /** The access rules are older than they allow: only nodes of the platform are served. */
  readonly isOutdated: boolean;
  /** Opens or resumes the session of the stream's hello; ends in `welcome` or `farewell`. */
  open(stream: SessionStream, hello: IHello): void;
  /** Ends the stream's session, as its client asked. */
  endSession(stream: SessionStream): void;
  /** Flushes the stream again once this node may confirm that sessions are alive. */
  awaitLeader(stream: SessionStream): void;
  /** The stream has ended. */
  forget(stream: SessionStream): void;
}

/** Bytes that the client has not taken; above this the stream is reset and the client resumes. */
const bufferedBytesMax = 8 * 1024 * 1024;
/** Reports that may wait for a client that does not read; above this their watches end. */
const reportsMax = 1_000;
/** While this much waits to be taken, further reads wait as well. */
const pacedBytesMin = 1024 * 1024;
/** With more to send than this, a stream lets the answers of others pass. */
const loadedBytesMin = 64 * 1024;
/** Parts of its missed events that a resuming watch gets in one turn. */
const catchUpsMax = 4;
/** Requests that start as they arrive, until answers leave. Further ones are bulk work. */
const atOnceMax = 64;
/** The same while no interactive client is served. */
const aloneMax = 128;
/** While so many requests wait to start, further frames are not decoded. */
const waitingRequestsMax = 1_024;
/** Frames of this size may wait in memory, then the rest waits in the client. */
const earlyBytesMax = 1024 * 1024;
/** Time between two signs to a client whose large frame arrives in parts. */
const noticeMs = 500;
/** Requests of one stream that may be open at a time. */
const openRequestsMax = 16_384;

/**
 * One client stream: a session, or reads and watches only. A session's writes keep the order in
 * which the client issued them, and its reads wait for the writes before them.
 */
export class SessionStream implements FrameHandler<IClientFrame>, ScheduledStream, BacklogOwner {
  /** host:port of the client. */
  readonly address: string;
  /** Who the client is, as `scheme:id`. The list may grow while the stream lasts. */
  identities: readonly string[];
  readonly #caller: Partial<Caller>;
  /** The session was opened for this very stream. */
  isFirst = false;
  readonly #host: StreamHost;
  readonly #stream: AcceptedStream<Encodable<IServerFrame>>;
  readonly #order = new SessionOrder();
  readonly #packer = new FramePacker();
  readonly #watches: SessionWatches;
  readonly #writes: SessionWrites;
  #hello: IHello | undefined;
  #account: CallerAccount | undefined;
  /** Frames that arrived before the welcome was sent, or while the client is held. */
  #early: IClientFrame[] = [];
  #earlyBytes = 0;
  /** These frames and their requests. */
  #earlyItems = 0;
  #isHeld = false;
  /** When the client last heard that a part of a frame has arrived. */
  #noticedAtMs = -Infinity;
  /** When a request last started, and how long the next may wait without risk for the session. */
  #startedAtMs = 0;
  #patienceMs = Infinity;
  #welcomed = false;
  #admitted = false;
  #open = 0;
  readonly #load: ClientLoad;
  /** Requests that have arrived since answers last left. */
  #burst = 0;
  /** Undefined until the first burst, which most streams never send. */
  #backlog: RequestBacklog | undefined;
  /** The client said goodbye behind its backlog. */
  #isLeaving = false;
  /** Ends of the operations that are timed, by request. */
  readonly #timed = new OpenRequests<() => void>();
  /** Spans of the operations that are recorded, by request; undefined until there is one. */
  #spans: Map<number, TraceSpan> | undefined;
  /** Reads that wait until the client has taken what was sent before. */
  readonly #paced = new PacedReads(() => this.#holdsReads);
  /** Reads that have waited for a read index or a position, and then had to wait too. */
  readonly #ready = new PacedReads(() => this.#holdsReads);
  /** Large answers wait for their turn as bulk work. */
  #awaitsTurn = false;
  #closed = false;
  /** Unsent bytes when they last changed, while the client takes nothing. */
  #stuckBytes = 0;
  #stuckSinceMs = 0;

  constructor(
    host: StreamHost,
    stream: AcceptedStream<Encodable<IServerFrame>>,
    caller: Partial<Caller>,
  ) {
    const { address = "", identities = [] } = caller;
    this.#caller = caller;
    this.#host = host;
    this.address = address;
    this.identities = identities;
    this.#stream = stream;
    this.#load = new ClientLoad(host.bulk);
    this.#watches = new SessionWatches(host, this.#packer, () => this.#flushSoon(), this);
    this.#writes = new SessionWrites(host, this, this.#order, (id, response) =>
      this.#settle(id, response),
    );
  }

  /** The session; 0 for a stream without one. */
  get session(): number {
    return this.#hello?.sessionId ?? 0;
  }

  /** The client's count of its session's streams; 0 if it does not count them. */
  get attachment(): number {
    return this.#hello?.attachment ?? 0;
  }

  /** Region of the client: that of its certificate, or the one that it says it is in. */
  get region(): string {
    return regionOf(this.#caller, this.#hello?.region ?? "");
  }

  /** Watches on this stream. */
  get watchCount(): number {
    return this.#watches.size;
  }

  get hasAnswers(): boolean {
    return !this.#packer.isEmpty;
  }

  get isLoaded(): boolean {
    return this.#packer.bytes > loadedBytesMin;
  }

  /** The stream has ended. */
  get closed(): boolean {
    return this.#closed;
  }

  onFrame(frame: IClientFrame, byteLength = 0): void {
    if (this.#closed) return;
    if (this.#hello === undefined) {
      if (frame.hello === undefined) {
        return this.farewell({
          code: "BAD_ARGUMENTS",
          message: "the first frame of a session stream must carry hello",
        });
      }
      this.#hello = frame.hello;
      this.identities = identitiesFor(this.identities, frame.hello);
      this.#account = this.#host.accounts?.of(this.identities, this.address);
      const refused = this.#account?.enter(this);
      if (refused !== undefined) return this.farewell(refused);
      this.#early.push(frame);
      this.#earlyItems = 1 + frame.requests.length;
      this.#host.open(this, frame.hello);
    } else if (this.#admitted && !this.#isHeld && this.#early.length === 0) this.#handle(frame);
    else this.#keepEarly(frame, byteLength);
  }

  /**
   * A part of a large frame has arrived. On a slow link the rest takes many seconds, and the
   * client's heartbeats wait behind it. So the session lives on, and the client hears that the node
   * receives something. A node without a leader says nothing, so that the client tries another.
   */
  onPart(): void {
    const { clock, member } = this.#host;
    const nowMs = clock.nowMs();
    if (this.#closed || nowMs - this.#noticedAtMs < noticeMs || !member.vouches) return;
    this.#noticedAtMs = nowMs;
    // Only a client that was admitted has proved that the session is its own.
    if (this.#admitted && this.session !== 0) member.touch(this.session);
    this.#hurryIfLate(nowMs);
    if (!this.#isBlocked) this.hold();
  }

  /** The client has taken what was sent: the next part follows. */
  onDrain(): void {
    const hasReads = !this.#paced.isEmpty || !this.#ready.isEmpty;
    if (hasReads || !this.#packer.isEmpty || this.#watches.isCatchingUp) this.#flushSoon();
  }

  onClose(): void {
    this.#closed = true;
    this.#account?.leave(this);
    this.#watches.clear();
    this.#order.clear();
    this.#writes.close();
    this.#packer.clear();
    this.#paced.clear();
    this.#ready.clear();
    this.#early = [];
    this.#backlog?.clear();
    this.#timed.clear();
    for (const span of this.#spans?.values() ?? []) span.end("CONNECTION_LOST");
    this.#spans = undefined;
    this.#host.forget(this);
  }

  /** The session was opened for this very stream: no write was ever sent in it. */
  onOpened(): void {
    this.isFirst = true;
    this.#writes.onOpened();
  }

  /** Tells the client that its session is open, then handles the frames that came meanwhile. */
  welcome(welcome: Encodable<IWelcome>): void {
    if (this.#closed) return;
    this.#packer.welcome(welcome);
    this.#welcomed = true;
    this.#startedAtMs = this.#host.clock.nowMs();
    this.#patienceMs = patienceMs(welcome.timeoutMs || Infinity);
    // Sent with the stream's next slice, as one turn may open a thousand sessions.
    this.#flushSoon();
  }

  /** Sends an empty frame, so that a client that waits knows it was heard. */
  hold(): void {
    if (!this.#closed) this.#stream.send({});
  }

  /** Reads nothing more from the client, or goes on. */
  holdInput(isHeld: boolean): void {
    if (this.#closed) return;
    this.#isHeld = isHeld;
    this.reassure();
    if (isHeld) this.#paceInput();
    // Not at once: other requests of the same frame may still have to be looked at.
    else this.#host.clock.defer(() => this.#takeEarly());
  }

  /** Heartbeats of a client that is held are not read, but that is no silence of either side. */
  reassure(): void {
    if (!this.#mayAnswer) return;
    if (this.session !== 0) this.#host.member.touch(this.session);
    this.#hurryIfLate(this.#host.clock.nowMs());
    this.hold();
  }

  /** Only answers extend the lease that the client counts for itself. */
  #hurryIfLate(nowMs: number): void {
    if (nowMs - this.#startedAtMs > this.#patienceMs) this.#host.bulk.uploads.hurry();
  }

  /** Tells the client that the zone table has a new version. A busy one hears of it by itself. */
  tellZones(zonesVersion: number): void {
    if (this.#closed || !this.#admitted || !this.#mayAnswer || this.#isBlocked) return;
    this.#stream.send({ zonesVersion });
  }

  /** Ends the stream with a reason that the client can act on. */
  farewell(refusal: Refusal): void {
    if (this.#closed) return;
    if (this.#mayAnswer) {
      // A slow reader resumes its watches from the last position that arrived.
      if (this.#isBlocked) this.#packer.dropReports();
      while (!this.#packer.isEmpty) this.#stream.sendEncoded(this.#packer.take());
    }
    this.#stream.send({ farewell: encodeRefusal(refusal) });
    this.#stream.close();
    this.onClose();
  }

  /** Sends as much of what was collected as the client takes. */
  flush(): void {
    if (this.#awaitsTurn) return this.#bound();
    if (this.#packer.bytes - this.#packer.reportBytes <= loadedBytesMin) return this.#flushNow();
    const { bulk } = this.#host;
    this.#load.noteBulk();
    if (!bulk.isContended || this.#isBlocked) return this.#flushNow();
    this.#awaitsTurn = true;
    bulk.add(() => {
      this.#awaitsTurn = false;
      const before = this.#stream.bufferedBytes;
      this.#flushNow();
      bulk.charge(Math.max(0, this.#stream.bufferedBytes - before));
    });
  }

  #flushNow(): void {
    if (this.#closed) return;
    this.#burst = 0;
    const { scheduler } = this.#host;
    this.#admit();
    if (!this.#mayAnswer) {
      if (!this.#packer.isEmpty) this.#host.awaitLeader(this);
      return;
    }
    this.#send();
    for (let part = 0; this.#watches.isCatchingUp && !this.#isBlocked; part += 1) {
      if (part === catchUpsMax) {
        this.#flushSoon();
        break;
      }
      this.#watches.catchUp(scheduler.windowBytes);
      this.#send();
    }
    scheduler.block(this, !this.#packer.isEmpty);
    this.#bound();
    this.#ready.resume();
    this.#paced.resume();
  }

  /** Resets a stream whose client takes nothing, and keeps what waits for it within bounds. */
  onBlocked(nowMs: number): void {
    const { bufferedBytes } = this.#stream;
    // A client that has taken everything is not stuck: the next part is on its way.
    if (bufferedBytes !== this.#stuckBytes || bufferedBytes === 0) {
      this.#stuckBytes = bufferedBytes;
      this.#stuckSinceMs = nowMs;
    } else if (nowMs - this.#stuckSinceMs > stuckMs(bufferedBytes)) {
      return this.#reset();
    }
    this.#bound();
  }

  /** Ends the watches that the client may not have any more. */
  revoke(): void {
    this.#watches.revoke();
  }

  /** Tells the watches how far the node is, so that they can resume without a gap. */
  progress(report: WatchReport): void {
    // For a client that does not read, these reports would only pile up.
    if (this.#watches.size > 0 && this.#packer.reports === 0) this.#watches.progress(report);
  }

  #flushSoon(): void {
    this.#host.scheduler.soon(this);
  }

  /**
   * Starts handling requests once the welcome can be sent. A client that is redirected without a
   * welcome takes its early requests for not executed, and may repeat them in another session.
   */
  #admit(): void {
    if (this.#admitted || !this.#welcomed || !this.#mayAnswer) return;
    this.#admitted = true;
    this.#send();
    this.#takeEarly();
  }

  /** Handles the frames that had to wait, until one of them holds the client again. */
  #takeEarly(): void {
    if (!this.#admitted) return;
    while (!this.#closed && !this.#isHeld) {
      const frame = this.#early.shift();
      if (frame === undefined) {
        this.#earlyBytes = 0;
        this.#earlyItems = 0;
        return this.#paceInput();
      }
      this.#earlyItems -= 1 + frame.requests.length;
      this.#handle(frame);
    }
  }

  /**
   * Whether the client may be sent anything. It takes every answer as a sign that its session is
   * alive, and a node that has lost touch with the leader does not know that.
   */
  get #mayAnswer(): boolean {
    return this.session === 0 || this.#host.member.vouches;
  }

  /** The window is full: the client has to take something first. */
  get #isBlocked(): boolean {
    return this.#stream.bufferedBytes >= this.#host.scheduler.windowBytes;
  }

  #send(): void {
    const { scheduler } = this.#host;
    while (!this.#packer.isEmpty && !this.#isBlocked) {
      const { bytes } = this.#packer;
      const large = this.#stream.sendLarge && this.#packer.takeLarge();
      const roomBytes = scheduler.windowBytes - this.#stream.bufferedBytes;
      if (large === undefined) this.#stream.sendEncoded(this.#packer.take(roomBytes));
      else this.#stream.sendLarge?.(large);
      scheduler.sent(bytes - this.#packer.bytes);
    }
  }

  /** Ends the watches of a client that does not read, and finally its stream. */
  #bound(): void {
    if (this.#closed || this.#packer.isEmpty || !this.#isBlocked) return;
    const { reports, reportBytes } = this.#packer;
    if (reports > reportsMax || reportBytes > this.#host.scheduler.backlogBytes)
      this.#watches.cut();
    if (this.#packer.bytes > bufferedBytesMax) this.#reset();
  }

  /** Ends the stream and drops what the client has not taken. */
  #reset(): void {
    const { code, message } = tooSlow();
    this.#stream.close(new MeridianError(code, message));
    this.onClose();
  }

  #keepEarly(frame: IClientFrame, byteLength: number): void {
    this.#early.push(frame);
    this.#earlyBytes += byteLength;
    this.#earlyItems += 1 + frame.requests.length;
    this.#paceInput();
    if (this.#earlyItems <= openRequestsMax) return;
    this.farewell({ code: "OVERLOADED", message: "wait for the welcome", retryAfterMs: 100 });
  }

  /** Stops reading from the client while enough of its requests wait here, or goes on. */
  #paceInput(): void {
    const waiting = this.#earlyItems + (this.#backlog?.size ?? 0);
    // Decoded requests that wait for long would be copied by every garbage collection.
    const waitingMax = this.#host.bulk.isContended ? atOnceMax : waitingRequestsMax;
    const isFull = waiting >= waitingMax || this.#earlyBytes > earlyBytesMax;
    this.#stream.hold?.(this.#isHeld || isFull);
  }

  #handle(frame: IClientFrame): void {
    if (this.session !== 0) this.#host.member.touch(this.session);
    this.#writes.acknowledge(frame.acknowledged);
    const { requests } = frame;
    this.#burst += requests.length;
    const first = requests.find(isWork);
    if (first !== undefined && writtenBytes(first) >= largeBytesMin) this.#load.noteBulk();
    else if (first !== undefined) this.#load.noteRequests(this.#open + requests.length);
    if (this.#startsAtOnce) {
      const nowMs = this.#host.clock.nowMs();
      for (const request of requests) this.accept(request, nowMs);
      if (frame.goodbye) this.#host.endSession(this);
      return;
    }
    this.#isLeaving ||= frame.goodbye;
    this.#backlog ??= new RequestBacklog(this.#host.bulk, this);
    // What no stream may have open is refused at once, and does not pile up here.
    this.#backlog.add(requests, openRequestsMax);
    this.#paceInput();
  }

  /** Whether the requests that have just arrived are few enough to be no bulk work. */
  get #startsAtOnce(): boolean {
    if (this.#burst > aloneMax || (this.#backlog?.size ?? 0) > 0) return false;
    const isFew = this.#burst <= atOnceMax && !this.#load.isNewBurst(this.#burst);
    return isFew || !this.#host.bulk.isContended;
  }

  onBacklogStep(): void {
    if (this.#closed) return;
    // The client's heartbeats wait behind its backlog.
    if (this.session !== 0) this.#host.member.touch(this.session);
    this.#load.noteBulk();
    this.#paceInput();
    if (this.#isLeaving && this.#backlog?.size === 0) this.#host.endSession(this);
  }

  accept(asked: IRequest, nowMs: number): void {
    this.#startedAtMs = nowMs;
    const request =
      this.#host.traces === undefined ? asked : this.#record(asked, this.#host.traces);
    const timed = this.#host.meter?.begin(request);
    if (timed !== undefined) this.#timed.set(request.id, timed);
    const refused = this.#open >= openRequestsMax ? tooManyOpen : this.#account?.take(request);
    const { isOutdated, member } = this.#host;
    const denied = isOutdated ? refuseOutdated(member, this.identities) : undefined;
    const refusal = denied ?? refused;
    if (refusal !== undefined) return this.#refuse(request, refusal, denied !== undefined);
    this.#open += 1;
    if (this.#host.largeWrites.busy.size > 0) this.#writes.noteArrival(request);
    if (isWrite(request)) return this.#writes.write(request);
    if (request.ping !== undefined) return this.#settle(request.id, {});
    const deadlineAtMs = this.#host.reads.deadlineAtMs(request, defaultDeadlineMs, nowMs);
    if (this.#order.isSettled && !this.#paced.isHolding) this.#read(request, deadlineAtMs);
    else this.#readLater(request, deadlineAtMs);
  }

  #refuse(request: IRequest, refusal: Refusal, isDenied: boolean): void {
    if (isWrite(request)) {
      // A denied write does not come again, so no later one has to wait for it.
      if (isDenied) this.#writes.letOthersPass(request);
      else this.#writes.noteRefused(request);
    }
    this.#answer(request.id, { error: encodeRefusal(refusal) });
  }

  #readLater(request: IRequest, deadlineAtMs: number): void {
    this.#order.afterWrites(() => {
      // The end of a watch that is still catching up goes first, or it would wait for itself.
      const { unwatch } = request;
      const isAtOnce = unwatch !== undefined && this.#watches.isLate(unwatch.watch);
      if (!isAtOnce && this.#paced.isHolding) {
        this.#paced.add(() => this.#read(request, deadlineAtMs));
        return;
      }
      this.#read(request, deadlineAtMs);
    });
  }

  /** Begins the span of a request that is recorded: what is done for it belongs below that. */
  #record(request: IRequest, traces: Traces): IRequest {
    const span = traces.request(request);
    if (span === undefined) return request;
    this.#spans ??= new Map();
    this.#spans.set(request.id, span);
    return { ...request, traceparent: span.traceparent };
  }

  /** Whether missed events have to leave first, or the client takes its answers slowly. */
  get #holdsReads(): boolean {
    if (this.#watches.isCatchingUp) return true;
    return this.#packer.bytes + this.#stream.bufferedBytes > pacedBytesMin;
  }

  #read(request: IRequest, deadlineAtMs: number): void {
    const { id, watch, unwatch } = request;
    if (unwatch !== undefined) return this.#unwatch(id, unwatch.watch);
    const { reads } = this.#host;
    const { tree } = this.#host.member;
    if (watch === undefined) {
      if (request.ephemerals !== undefined) {
        const own = readEphemerals(tree, this, request.ephemerals);
        return this.#settleRead(request, own);
      }
      const respond = (response: Encodable<IResponse>): void => this.#settleRead(request, response);
      return reads.execute(request, this, deadlineAtMs, respond, this.#ready);
    }
    const refused = this.#watches.refuse(watch) ?? this.#account?.refuseWatch();
    if (refused !== undefined) return this.#settle(id, { error: encodeRefusal(refused) });
    reads.reach(watch.path, request.after, deadlineAtMs, (refusal) => {
      if (this.#closed) return;
      if (refusal === undefined) this.#watch(id, watch);
      else this.#settle(id, { error: encodeRefusal(refusal) });
    });
  }

  #settleRead(request: IRequest, response: Encodable<IResponse>): void {
    if (response.error !== undefined) this.#host.audit?.note(this, request, response);
    this.#settle(request.id, response);
  }

  #watch(id: number, watch: IWatch): void {
    if (this.#watches.isCatchingUp) {
      // Another watch was opened while this one waited for a position.
      this.#paced.add(() => this.#openWatch(id, watch));
      return;
    }
    this.#openWatch(id, watch);
  }

  #openWatch(id: number, watch: IWatch): void {
    const { member, scheduler, reads } = this.#host;
    const refusal = this.#watches.open(id, watch);
    if (refusal !== undefined) return this.#settle(id, { error: encodeRefusal(refusal) });
    this.#settle(id, { index: member.tree.appliedIndex });
    this.#watches.catchUp(scheduler.windowBytes);
    reads.doubt(watch.path, watch.from, () => this.#watches.fork(id, watch.path));
  }

  #unwatch(id: number, watched: number): void {
    this.#watches.end(watched);
    this.#settle(id, {});
  }

  #settle(id: number, response: Encodable<IResponse>): void {
    this.#open -= 1;
    this.#answer(id, response);
  }

  #answer(id: number, response: Encodable<IResponse>): void {
    if (this.#closed) return;
    this.#meter(id, response);
    this.#account?.answered(response);
    this.#packer.respond(response.id === id ? response : { ...response, id });
    this.#flushSoon();
  }

  #meter(id: number, response: Encodable<IResponse>): void {
    const { error } = response;
    if (error?.code !== undefined) this.#host.meter?.refuse(error.code);
    if (this.#spans !== undefined) {
      endSpan(this.#spans.get(id), response);
      this.#spans.delete(id);
    }
    if (this.#timed.size === 0) return;
    this.#timed.get(id)?.();
    this.#timed.delete(id);
  }
}

const tooManyOpen: Refusal = {
  code: "OVERLOADED",
  message: `more than ${openRequestsMax} operations are open on this stream`,
  retryAfterMs: 50,
};

function isWork({ ping }: IRequest): boolean {
  return ping === undefined;
}

function isWrite(request: IRequest): boolean {
  return (
    request.set !== undefined ||
    request.create !== undefined ||
    request.delete !== undefined ||
    request.multi !== undefined ||
    request.setAccess !== undefined
  );
}
