import {
  type AcceptedStream,
  admitAll,
  type Caller,
  type Flow,
  type FrameHandler,
  invariant,
  isWrite,
  largeMessageBytes,
} from "@meridian/transport";
import {
  type Encodable,
  type IClientFrame,
  type IHello,
  type IRequest,
  type IResponse,
  type IServerFrame,
  type IWelcome,
  MeridianError,
} from "@meridian/wire";
import { mayBringVisitors } from "../access/identities.ts";
import type { Principal, RequestBatch } from "../pipeline/call.ts";
import { type MeridianCall, meridianProtocol } from "../pipeline/meridian-protocol.ts";
import type { LaterParts } from "../reads/respond.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import { regionOf } from "../residency.ts";
import { FramePacker } from "../streams/frame-packer.ts";
import type { ScheduledStream } from "../streams/stream-scheduler.ts";
import { unchargedBytes } from "../streams/running-charge.ts";
import { ReaderProgress } from "../streams/stuck.ts";
import { SessionWatches, tooSlow } from "../watches/session-watches.ts";
import type { Progress } from "../watches/watch-origins.ts";
import { InputTimes } from "./input-times.ts";
import { withRecords } from "./move-records.ts";
import type { ReadingStream } from "./reader-balance.ts";
import { type InputOwner, isHeartbeat, SessionInput } from "./session-input.ts";
import { SessionOrder } from "./session-order.ts";
import { SessionWrites } from "./session-writes.ts";
import { StreamCharges } from "./stream-charges.ts";
import type { HostOf } from "./stream-host.ts";
import * as limits from "./stream-limits.ts";
import { HeldResponses } from "../settlement/held-responses.ts";
import { waitForResponse } from "../settlement/sights.ts";
import { sessionEnds } from "../settlement/unsettled-writes.ts";
import { Announcements } from "./announcements.ts";
import { type ReadsOwner, SessionReads } from "./session-reads.ts";

/** The dependencies of a client stream. */
export type StreamHost = HostOf<SessionStream>;

/**
 * One client stream, which carries either a session or only reads and watches. A session's writes
 * are applied in the order in which the client issued them, and its reads wait for earlier writes.
 */
export class SessionStream
  implements FrameHandler<IClientFrame>, ScheduledStream, InputOwner, ReadingStream, ReadsOwner
{
  /** The client's host:port. */
  readonly address: string;
  /** A door in this process has admitted and charged its requests itself. */
  readonly flow: Flow;
  /** See `FlowOwner.store`. */
  store: string | undefined;
  /** Whom the stream is charged to, and what it holds. */
  readonly client: StreamCharges;
  /** The peer at the other end of the stream, which may be acting on behalf of a door's client. */
  readonly peer: Partial<Caller>;
  /** Whether the session was opened for this stream. */
  isFirst = false;
  /** See `Holding`. */
  attachment = 0;
  /** See `ReadingStream`. */
  reads = 0;
  writes = 0;
  #isAskedToMove = false;
  readonly #host: StreamHost;
  readonly #stream: AcceptedStream<Encodable<IServerFrame>>;
  readonly #order = new SessionOrder();
  readonly #packer = new FramePacker();
  readonly #watches: SessionWatches;
  readonly #reads: SessionReads;
  readonly #writes: SessionWrites;
  #hello: IHello | undefined;
  #principal: Principal;
  readonly #input: SessionInput;
  readonly #times: InputTimes;
  /** Undefined until the welcome is queued. Nothing is announced until the input is open. */
  #announce: Announcements | undefined;
  /** Undefined until output first waits for writes to settle. */
  #held: HeldResponses | undefined;
  #open = 0;
  /** The open calls that have a span; undefined until the first such call. */
  #traced: Set<MeridianCall> | undefined;
  #closed = false;
  /** Undefined unless a sweep has found the client behind with its reading. */
  #reader: ReaderProgress | undefined;

  constructor(
    host: StreamHost,
    stream: AcceptedStream<Encodable<IServerFrame>>,
    caller: Partial<Caller>,
  ) {
    const { address = "", identities = [] } = caller;
    this.peer = caller;
    this.#host = host;
    this.address = address;
    const way = caller.door ?? "session";
    this.#principal = { way, identities, address, region: "", account: undefined };
    this.#stream = stream;
    this.#times = new InputTimes(host.clock.nowMs());
    const charges = new StreamCharges(host.pipeline.admission, this, this.#principal);
    this.client = charges;
    this.flow = caller.door === undefined ? charges.flow : admitAll.flow(charges);
    this.#input = new SessionInput(this.flow, this);
    const onReport = this.#onReport.bind(this);
    const hold = () => charges.hold("watches");
    this.#watches = new SessionWatches(host, this.#packer, onReport, this, hold);
    this.#reads = new SessionReads(host, this, {
      order: this.#order,
      packer: this.#packer,
      watches: this.#watches,
      transport: stream,
    });
    this.#writes = new SessionWrites(host, this, this.#order, (call, response) =>
      this.settle(call, response),
    );
  }

  /** The client's identities, as `scheme:id`. The list may grow while the stream is open. */
  get identities(): readonly string[] {
    return this.#principal.identities;
  }

  /** The session id; 0 for a stream without a session. */
  get session(): number {
    return this.#hello?.sessionId ?? 0;
  }

  /** See `Stores.refuseDoor`. */
  get storeId(): string | undefined {
    return this.#hello?.storeId;
  }

  /** See `Holding`. */
  get takesOver(): boolean {
    return this.#hello?.takesOver === true && this.#hello.awaitsAttachment;
  }

  /** The client's region: the one in its certificate, or else the one that it declares. */
  get region(): string {
    return this.#principal.region;
  }

  /** Number of watches on this stream. */
  get watchCount(): number {
    return this.#watches.size;
  }

  /** Whether the stream is of no use at a member that has lost its leader. */
  get needsLeader(): boolean {
    return this.session !== 0 || this.#watches.hasStrict;
  }

  get isLoaded(): boolean {
    return this.#packer.bytes > limits.loadedBytesMin;
  }

  /** Whether the stream has ended. */
  get closed(): boolean {
    return this.#closed;
  }

  onFrame(frame: IClientFrame, byteLength = 0): void {
    if (this.#closed) return;
    const isNews = frame.requests.length > 0 || this.#hello === undefined;
    const wasSilent =
      isNews && this.#times.noteRead(frame, this.#host.clock.nowMs()) && this.#input.isOpen;
    if (this.#hello === undefined) this.#greet(frame.hello);
    if (this.#closed) return;
    if (frame.visitor !== undefined && mayBringVisitors(this.peer)) {
      this.#principal = { ...this.#principal, identities: frame.visitor.identities };
      this.client.setIdentities(frame.visitor.identities);
    }
    // Answering a rare heartbeat costs less than queueing it and telling the client that it waits.
    if (wasSilent && isHeartbeat(frame) && byteLength < largeMessageBytes) {
      return this.start(frame, frame.requests, true);
    }
    if (wasSilent && frame.requests.some(isWrite)) this.#input.lookAhead(this.#host.clock);
    this.#input.add(frame, byteLength);
  }

  #greet(given: IHello | undefined): void {
    if (given === undefined) {
      const message = "the first frame of a session stream must be a hello";
      return this.farewell({ code: "BAD_ARGUMENTS", message });
    }
    // The secret is a view of the frame, which may be large.
    const hello = { ...given, secret: new Uint8Array(given.secret) };
    this.#hello = hello;
    this.attachment = hello.attachment;
    const { way, identities, address } = this.#principal;
    const visitor = mayBringVisitors(this.peer) ? hello.visitor : undefined;
    const own = visitor?.identities ?? identities;
    const region = regionOf(this.peer, hello.region);
    const { pipeline } = this.#host;
    const isDoor = (this.peer.door ?? visitor) !== undefined;
    const root = isDoor ? hello.doorRoot || hello.store : "";
    const meter = root === "" ? undefined : pipeline.storeMeters.of(root);
    this.#principal = pipeline.identify(way, own, address, region, meter);
    const refused = this.#principal.account?.enter(this) ?? this.client.enter(hello, own, isDoor);
    this.store = this.client.store;
    if (refused === undefined) this.#host.open(this, hello);
    else this.farewell(refused);
  }

  onPart(frameBytes: number): void {
    if (this.#closed) return;
    this.#input.onPart(frameBytes);
    this.#notify();
  }

  /** After a failover thousands of hellos wait, and each notice delays their welcomes. */
  onDelayed(): void {
    if (this.#input.isOpen || this.#times.isNeglected(this.#host.clock.nowMs())) this.#notify();
  }

  /**
   * Renews the session and notifies the client while the client's heartbeats are queued behind
   * other input, such as a large frame on a slow link, or work that has not been admitted yet. A
   * node without a leader sends nothing, so that the client tries another node.
   */
  #notify(): void {
    const { clock, member } = this.#host;
    const renewal = this.#closed || !member.vouches ? undefined : this.#times.notice(clock.nowMs());
    if (renewal === undefined) return;
    // The client has proved that it owns the session only if it has been sent a welcome.
    const isRenewed = this.#input.isOpen && this.session !== 0;
    if (isRenewed) member.touch(this.session);
    if (this.#isBlocked) return;
    if (this.#input.isOpen) this.#announce?.zones();
    this.#stream.send(isRenewed ? { renewal } : {});
  }

  /** Sends the next part once the client has read the previous one. */
  onDrain(): void {
    const hasReads = this.#reads.onDrain();
    if (hasReads || !this.#packer.isEmpty || this.#watches.isCatchingUp) this.flushSoon();
  }

  onClose(): void {
    this.#closed = true;
    this.#principal.account?.leave(this);
    this.#watches.clear();
    this.#order.clear();
    this.#writes.close();
    this.#packer.clear();
    this.#reads.close();
    this.#input.close();
    this.client.release();
    for (const call of this.#traced ?? []) call.abandon();
    this.#traced = undefined;
    this.#host.forget(this);
  }

  /** Records that the session was opened for this stream, so it has no earlier writes. */
  onOpened(): void {
    this.isFirst = true;
    this.#writes.onOpened();
  }

  /**
   * Confirms to the client that its session is open, then handles the frames queued in the
   * meantime.
   */
  welcome(welcome: Encodable<IWelcome>): void {
    if (this.#closed) return;
    this.#packer.welcome(this.#withChange(welcome));
    this.#announce = new Announcements(this.#host.member, this.#stream, welcome);
    // The welcome is sent with the stream's next slice, because one turn may open a thousand
    // sessions.
    this.flushSoon();
  }

  /** Sends an empty frame, so that a waiting client knows that its request arrived. */
  keepWaiting(): void {
    if (!this.#closed) this.#stream.send({});
  }

  holdInput(isHeld: boolean): void {
    if (!this.#closed) this.#stream.hold?.(isHeld);
  }

  afterWrites(run: () => void): void {
    this.#order.afterWrites(run);
  }

  /**
   * Whether the client can be asked to move. Excludes door clients, and clients that have ignored
   * such a request.
   */
  get isMovable(): boolean {
    return this.peer.door === undefined && !this.#isAskedToMove;
  }

  /** Asks the client to move its session and watches to another member. */
  askToMove(node: string): void {
    if (this.#closed || !this.#mayAnswer || this.#isBlocked) return;
    this.#isAskedToMove = true;
    this.#stream.send({ moveTo: node });
  }

  /** Notifies an idle client that the zone table has a new version. */
  tellZones(): void {
    if (this.#mayAnswer && !this.#isBlocked && this.#input.isOpen) this.#announce?.zones();
  }

  /** See `Announcements.jumps`. */
  tellJumps(): void {
    if (this.#input.isOpen) this.#announce?.jumps();
  }

  /** Ends the stream with a reason. `endIndex` is an index by which the session had ended. */
  farewell(refusal: Refusal, endIndex: number = 0): void {
    if (this.#closed) return;
    const held = this.#holding;
    held.gather();
    if (refusal.code === "SESSION_EXPIRED") held.until(this.#host.settlement.wait([sessionEnds]));
    if (this.#mayAnswer && !this.#packer.hasLongAnswer) {
      // A slow reader resumes its watches from the last position that it received.
      if (this.#isBlocked) this.#packer.dropReports();
      this.tellJumps();
      while (!this.#packer.isEmpty) this.#sendFrame(Infinity);
    }
    held.add(0, () => this.#stream.send({ farewell: encodeRefusal(refusal), endIndex }));
    held.add(0, () => this.#stream.close());
    this.onClose();
  }

  /** Sends as much of the collected output as the client accepts. */
  flush(): void {
    if (this.#closed) return;
    this.#admit();
    if (!this.#mayAnswer) {
      if (!this.#packer.isEmpty) this.#host.awaitLeader(this);
      return this.#chargeOutput();
    }
    this.#send();
    for (let part = 0; this.#watches.isCatchingUp && !this.#isBlocked; part += 1) {
      if (part === limits.catchUpsMax) {
        this.flushSoon();
        break;
      }
      if (!this.#reads.catchUp()) break;
      this.#send();
    }
    this.#bound();
    this.#reads.resume();
  }

  /** Resets a stream whose client has stopped reading, and bounds the output queued for it. */
  onBlocked(nowMs: number): void {
    this.#reader ??= new ReaderProgress(nowMs);
    if (this.#reader.isStuck(this.#stream.bufferedBytes, nowMs)) return this.reset();
    this.#bound();
  }

  /** Ends the watches for which the client has lost permission. */
  revoke(): void {
    this.#watches.revoke();
  }

  /** Sends the node's progress to the watches, so that they can resume without a gap. */
  progress(progress: Progress): void {
    if (this.#watches.size === 0) return;
    // Progress reports would only accumulate behind reports that cannot be sent.
    const isStalled = this.#packer.reports > 0 && (this.#isBlocked || !this.#mayAnswer);
    if (!isStalled) this.#watches.progress(progress);
  }

  /** Whether a door is the client, in this process or another. */
  get isDoor(): boolean {
    return (this.peer.door ?? this.#hello?.visitor) !== undefined;
  }

  /** One turn may apply thousands of writes, so their reports are charged before it ends. */
  #onReport(wait: Promise<unknown> | undefined): void {
    this.flushSoon(wait);
    if (this.#packer.size % 64 === 0) this.#chargeOutput();
  }

  get #holding(): HeldResponses {
    return (this.#held ??= new HeldResponses(() => this.#closed || this.onDrain()));
  }

  /** Schedules a flush. With `wait`, later output is held back until that has resolved. */
  flushSoon(wait?: Promise<unknown>): void {
    if (wait !== undefined) this.#holding.until(wait);
    this.#host.scheduler.soon(this);
  }

  /**
   * Starts handling requests once the welcome can be sent. A client that is redirected without a
   * welcome assumes that its early requests were not executed, and may repeat them in another
   * session.
   */
  #admit(): void {
    if (this.#input.isOpen || !this.#announce || !this.#mayAnswer) return;
    this.#send();
    if (!this.#closed) this.#input.open();
  }

  /**
   * Whether anything may be sent to the client. The client treats every response as proof that its
   * session is alive, and a node that cannot reach the leader cannot guarantee that.
   */
  get #mayAnswer(): boolean {
    return this.session === 0 || this.#host.member.vouches;
  }

  /** Whether the send window is full. It stays full until the client reads. */
  get #isBlocked(): boolean {
    const windowBytes = this.#host.scheduler.windowBytes(this.store);
    return this.#stream.bufferedBytes + (this.#held?.bytes ?? 0) >= windowBytes;
  }

  #send(): void {
    const { scheduler } = this.#host;
    const announce = this.#input.isOpen ? this.#announce : undefined;
    while (!this.#packer.isEmpty && !this.#isBlocked) {
      announce?.zones();
      announce?.jumps();
      announce?.leader();
      const roomBytes = scheduler.windowBytes(this.store) - this.#stream.bufferedBytes;
      scheduler.sent(this.#sendFrame(roomBytes));
    }
  }

  /** Sends the next frame, and returns its approximate size. */
  #sendFrame(roomBytes: number): number {
    const { bytes: before } = this.#packer;
    const frame = this.#packer.take(roomBytes);
    const bytes = before - this.#packer.bytes;
    if (this.#held?.isHolding === true) this.#held.addFrame(this.#stream, frame, bytes);
    else if (frame instanceof Uint8Array) this.#stream.sendEncoded(frame);
    else this.#stream.send(frame, bytes);
    return bytes;
  }

  /** Ends the watches of a client that is not reading, and eventually its stream. */
  #bound(): void {
    if (this.#closed) return;
    const { scheduler } = this.#host;
    const isWaiting = !this.#packer.isEmpty;
    const hasUnread = this.#stream.bufferedBytes > unchargedBytes;
    scheduler.block(this, isWaiting, hasUnread);
    if (!isWaiting && !hasUnread) this.#reader = undefined;
    if (isWaiting && this.#isBlocked) {
      const { reports, reportBytes } = this.#packer;
      const isLong =
        reports > limits.reportsMax || reportBytes > scheduler.backlogBytes(this.store);
      if (isLong) this.#watches.cut();
    }
    this.#chargeOutput();
  }

  /** Large answers and replayed events count as `SessionMemory`, and not twice. */
  #chargeOutput(): void {
    let bytes = this.#packer.size * limits.itemBytes;
    if (this.#reader?.isSlow === true) {
      const sentBytes = this.#stream.bufferedBytes + (this.#held?.bytes ?? 0);
      bytes += Math.max(0, this.#packer.responseBytes + sentBytes - this.#reads.memoryBytes);
    }
    if (!this.#closed) this.client.update(bytes);
  }

  /** Ends the stream and drops the output that the client has not read. */
  reset({ code, message }: Refusal = tooSlow()): void {
    if (this.#closed) return;
    this.#stream.close(new MeridianError(code, message));
    this.onClose();
  }

  start(
    frame: IClientFrame,
    requests: readonly IRequest[],
    isEnd: boolean,
    batch?: RequestBatch,
  ): void {
    if (this.session !== 0) this.#host.member.touch(this.session);
    this.#writes.acknowledge(frame.acknowledged);
    const nowMs = this.#host.clock.nowMs();
    for (const request of requests) this.#accept(request, nowMs, batch);
    if (isEnd && frame.abandoned > 0) this.#writes.abandon(frame.abandoned);
    if (isEnd && frame.goodbye) this.#host.endSession(this);
  }

  #accept(request: IRequest, nowMs: number, batch: RequestBatch | undefined): void {
    if (this.#closed) return;
    const { pipeline } = this.#host;
    const call = pipeline.begin(meridianProtocol, this.#principal, request, request.traceparent);
    if (call.isTraced) (this.#traced ??= new Set()).add(call);
    this.#open += 1;
    if (call.refusal !== undefined) return this.refuse(call, call.refusal);
    const isFree = batch === undefined || (this.peer.door ?? request.ping) !== undefined;
    const full = isFree ? undefined : this.client.begin(call, batch);
    if (full !== undefined) return this.#turnAway(call, full);
    const { behind } = this.#reads;
    if (behind?.isHolding === true && request.ping === undefined) {
      behind.add(this.#execute.bind(this, call, nowMs));
    } else this.#execute(call, nowMs);
  }

  /** Answers a request that the ledger has no room for. A door would repeat it out of order. */
  #turnAway(call: MeridianCall, refusal: Refusal): void {
    const { unwatch } = call.request;
    if (unwatch !== undefined && this.#watches.has(unwatch.watch)) return this.#reads.read(call, 0);
    if (this.isDoor) this.farewell(refusal);
    this.refuse(call, refusal);
  }

  #execute(call: MeridianCall, nowMs: number): void {
    const { request } = call;
    if (isWrite(request)) {
      this.writes += 1;
      return this.#writes.write(call);
    }
    if (request.ping !== undefined) {
      if (!request.ping.withBranches) return this.settle(call, this.#pong);
      return this.settle(call, { branches: this.#host.member.tree.branchesOf(this.session) });
    }
    if (request.addBranch !== undefined) return this.#writes.addBranch(call, request.addBranch);
    this.reads += 1;
    this.#reads.start(call, nowMs);
  }

  /** See `Welcome.identities_after`. */
  get identitiesAfter(): number {
    return this.session === 0 ? 0 : this.#host.member.tree.appliedIndex;
  }

  /** Only a client that may write to a provisional zone needs a recent position. */
  get #pong(): Encodable<IResponse> {
    const { hasProvisional } = this.#host.member.tree.holding.zones;
    return hasProvisional ? { identitiesAfter: this.identitiesAfter } : {};
  }

  /** Answers a request with a refusal. */
  refuse(call: MeridianCall, refusal: Refusal): void {
    const { request } = call;
    const response = isWrite(request) && this.#writes.turnAway(request, refusal);
    this.settle(call, response || { error: encodeRefusal(refusal) });
  }

  /** Completes a request, and queues its response. */
  settle(
    call: MeridianCall,
    response: Encodable<IResponse>,
    rest?: LaterParts,
    isFree = false,
  ): void {
    if (this.#host.settlement.isInUse && !isFree) return this.#settleLater(call, response, rest);
    this.#open -= 1;
    invariant(this.#open >= 0, "a request has one response");
    this.#traced?.delete(call);
    this.client.end(call);
    call.end(response);
    if (this.#closed) return;
    const { id } = call.request;
    // A heartbeat reveals nothing, and must not wait behind output that does.
    if (this.#held?.isHolding === true && call.request.ping !== undefined && this.#mayAnswer) {
      this.#announce?.zones();
      return this.#stream.send({ responses: [{ ...response, id }] });
    }
    const told = response.id === id ? response : { ...response, id };
    if (this.#hello?.visitor === undefined) this.#packer.respond(told, rest);
    else this.#respondToDoor(call.request, told, rest);
    this.flushSoon();
  }

  /** A door in another cluster learns what its own node cannot tell it. */
  #respondToDoor(request: IRequest, response: Encodable<IResponse>, rest?: LaterParts): void {
    const noted = withRecords(this.#host.member.tree, request, response);
    const { records } = noted;
    const parts = rest && records ? Iterator.from(rest).map((it) => ({ ...it, records })) : rest;
    this.#packer.respond(this.#withChange(noted), parts);
  }

  /** Responds once the writes that the response reveals have settled. */
  #settleLater(call: MeridianCall, response: Encodable<IResponse>, rest?: LaterParts): void {
    const wait = waitForResponse(this.#host.settlement, call.request, response);
    const respond = (): void => this.settle(call, response, rest, true);
    const isOrdered = this.isDoor || rest !== undefined;
    if (wait === undefined) respond();
    else this.#holding.delay(wait, { request: call.request, response, isOrdered }, respond);
  }

  #withChange<T extends { readonly index?: number | undefined }>(answer: T): T {
    if (this.#hello?.visitor === undefined) return answer;
    const { changedIndex } = this.#host;
    return changedIndex < (answer.index ?? 0) ? { ...answer, changedIndex } : answer;
  }
}
