import {
  type AcceptedStream,
  admitAll,
  type Caller,
  type Flow,
  type FlowOwner,
  type FrameHandler,
  largeMessageBytes,
} from "@meridian/transport";
import {
  Consistency,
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
import { mayBringVisitors } from "../access/identities.ts";
import { invariant } from "../invariant.ts";
import type { Principal } from "../pipeline/call.ts";
import { type MeridianCall, meridianProtocol } from "../pipeline/meridian-protocol.ts";
import { noAnswerMemory } from "../reads/answer-size.ts";
import { PacedReads } from "../reads/paced-reads.ts";
import { readEphemerals } from "../reads/read-access.ts";
import type { LaterParts, Respond } from "../reads/respond.ts";
import type { EarlyBarrier } from "../reads/reads.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import { regionOf } from "../residency.ts";
import { FramePacker } from "../streams/frame-packer.ts";
import type { ScheduledStream } from "../streams/stream-scheduler.ts";
import { stuckMs } from "../streams/stuck.ts";
import { SessionWatches, tooSlow } from "../watches/session-watches.ts";
import type { Progress } from "../watches/watch-origins.ts";
import { defaultDeadlineMs } from "../writes/writes.ts";
import type { ReadingStream } from "./reader-balance.ts";
import { type InputOwner, isHeartbeat, isWrite, SessionInput } from "./session-input.ts";
import { SessionMemory } from "./session-memory.ts";
import { SessionOrder } from "./session-order.ts";
import { SessionWrites } from "./session-writes.ts";
import type { HostOf } from "./stream-host.ts";
import { refuseGroupRead, refuseStrandedSession, withoutGroups } from "../earlier-clients.ts";
import {
  bufferedBytesMax,
  reportsMax,
  pacedBytesMin,
  loadedBytesMin,
  catchUpsMax,
  noticeMs,
  silenceMs,
  openRequestsMax,
  tooManyOpen,
} from "./stream-limits.ts";
import { HeldResponses } from "../settlement/held-responses.ts";
import { waitForResponse } from "../settlement/sights.ts";
import { sessionEnds } from "../settlement/unsettled-writes.ts";
import { Announcements } from "./announcements.ts";

/** The dependencies of a client stream. */
export type StreamHost = HostOf<SessionStream>;

/**
 * One client stream, which carries either a session or only reads and watches. A session's writes
 * are applied in the order in which the client issued them, and its reads wait for earlier writes.
 */
export class SessionStream
  implements FrameHandler<IClientFrame>, ScheduledStream, FlowOwner, InputOwner, ReadingStream
{
  /** The client's host:port. */
  readonly address: string;
  readonly flow: Flow;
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
  readonly #writes: SessionWrites;
  #hello: IHello | undefined;
  #principal: Principal;
  readonly #input: SessionInput;
  readonly #openedAtMs: number;
  /** The id of the latest request that was read, and when it was read. */
  #readId = 0;
  #readAtMs = 0;
  /** When the client was last notified that its input is delayed. */
  #noticedAtMs = -Infinity;
  /** Undefined until the welcome is queued. Nothing is announced until the input is open. */
  #announce: Announcements | undefined;
  /** Undefined until output first waits for writes to settle. */
  #held: HeldResponses | undefined;
  #open = 0;
  /** The open calls that have a span; undefined until the first such call. */
  #traced: Set<MeridianCall> | undefined;
  /** Reads that are waiting for the client to consume earlier output. */
  readonly #paced = new PacedReads(() => this.#holdsReads);
  /**
   * Reads whose read index or position has been reached, and that are now waiting for the client.
   */
  readonly #ready = new PacedReads(() => this.#holdsReads);
  readonly #outlet = { paced: this.#ready, memory: () => this.#openMemory() };
  /** Undefined until the first large answer or replay. */
  #memory: SessionMemory | undefined;
  /** A door's requests behind a read that waits for memory, which must not see later writes. */
  #behind: PacedReads | undefined;
  #closed = false;
  /** The last observed number of unsent bytes, while the client is not reading. */
  #stuckBytes = 0;
  #stuckSinceMs = 0;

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
    this.#openedAtMs = host.clock.nowMs();
    this.flow = (caller.door === undefined ? host.pipeline.admission : admitAll).flow(this);
    this.#input = new SessionInput(this.flow, this);
    this.#watches = new SessionWatches(host, this.#packer, (wait) => this.#flushSoon(wait), this);
    this.#writes = new SessionWrites(host, this, this.#order, (call, response) =>
      this.#settle(call, response),
    );
  }

  /** The client's identities, as `scheme:id`. The list may grow while the stream is open. */
  get identities(): readonly string[] {
    return this.#principal.identities;
  }

  /** See `WritingStream`. */
  get client(): FlowOwner {
    return this;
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
    return this.#packer.bytes > loadedBytesMin;
  }

  /** Whether the stream has ended. */
  get closed(): boolean {
    return this.#closed;
  }

  onFrame(frame: IClientFrame, byteLength = 0): void {
    if (this.#closed) return;
    const wasSilent = this.#noteRead(frame) >= silenceMs && this.#input.isOpen;
    if (this.#hello === undefined) this.#greet(frame.hello);
    if (this.#closed) return;
    if (frame.visitor !== undefined && mayBringVisitors(this.peer)) {
      this.#principal = { ...this.#principal, identities: frame.visitor.identities };
    }
    // Answering a rare heartbeat costs less than queueing it and telling the client that it waits.
    if (wasSilent && isHeartbeat(frame) && byteLength < largeMessageBytes) {
      return this.start(frame, frame.requests, true);
    }
    if (wasSilent && frame.requests.some(isWrite)) this.#input.lookAhead(this.#host.clock);
    this.#input.add(frame, byteLength);
    if (this.#input.isOpen || this.#input.size <= openRequestsMax) return;
    this.farewell({
      code: "OVERLOADED",
      message: "too many requests were sent before the session handshake completed",
      retryAfterMs: 100,
    });
  }

  /** Records the arrival of a hello or of requests. Returns the length of the silence it ends. */
  #noteRead({ requests }: IClientFrame): number {
    const last = requests.at(-1);
    if (last === undefined && this.#hello !== undefined) return 0;
    const beforeMs = this.#readAtMs;
    this.#readId = last?.id ?? 0;
    this.#readAtMs = this.#host.clock.nowMs();
    return this.#readAtMs - beforeMs;
  }

  #greet(hello: IHello | undefined): void {
    if (hello === undefined) {
      const message = "the first frame of a session stream must be a hello";
      return this.farewell({ code: "BAD_ARGUMENTS", message });
    }
    this.#hello = hello;
    this.attachment = hello.attachment;
    const { way, identities, address } = this.#principal;
    const visitor = mayBringVisitors(this.peer) ? hello.visitor : undefined;
    const [own, region] = [visitor?.identities ?? identities, regionOf(this.peer, hello.region)];
    this.#principal = this.#host.pipeline.identify(way, own, address, region);
    const refused = this.#principal.account?.enter(this);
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
    const sinceMs = Math.max(this.#openedAtMs, this.#noticedAtMs);
    if (this.#input.isOpen || this.#host.clock.nowMs() - sinceMs >= silenceMs) this.#notify();
  }

  /**
   * Renews the session and notifies the client while the client's heartbeats are queued behind
   * other input, such as a large frame on a slow link, or work that has not been admitted yet. A
   * node without a leader sends nothing, so that the client tries another node.
   */
  #notify(): void {
    const { clock, member } = this.#host;
    const nowMs = clock.nowMs();
    if (this.#closed || nowMs - this.#noticedAtMs < noticeMs || !member.vouches) return;
    this.#noticedAtMs = nowMs;
    // The client has proved that it owns the session only if it has been sent a welcome.
    const isRenewed = this.#input.isOpen && this.session !== 0;
    if (isRenewed) member.touch(this.session);
    const [afterMs, atMs] = [nowMs - this.#readAtMs, nowMs - this.#openedAtMs];
    const renewal = { request: this.#readId, afterMs: Math.floor(afterMs), atMs: Math.floor(atMs) };
    if (this.#isBlocked) return;
    if (this.#input.isOpen) this.#announce?.zones();
    this.#stream.send(isRenewed ? { renewal } : {});
  }

  /** Sends the next part once the client has read the previous one. */
  onDrain(): void {
    this.#memory?.onDrain(this.#packer.hasLongAnswer);
    const hasReads = !this.#paced.isEmpty || !this.#ready.isEmpty;
    if (hasReads || !this.#packer.isEmpty || this.#watches.isCatchingUp) this.#flushSoon();
  }

  onClose(): void {
    this.#closed = true;
    this.#principal.account?.leave(this);
    this.#watches.clear();
    this.#order.clear();
    this.#writes.close();
    this.#packer.clear();
    this.#paced.clear();
    this.#ready.clear();
    this.#behind?.clear();
    this.#memory?.release();
    this.#input.close();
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
    if (this.#host.member.tree.holding.isSelective) this.#endIfStranded();
    if (this.#closed) return;
    this.#packer.welcome(this.#withChange(welcome));
    this.#announce = new Announcements(this.#host.member, this.#stream, welcome);
    // The welcome is sent with the stream's next slice, because one turn may open a thousand
    // sessions.
    this.#flushSoon();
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
      if (!this.#catchUp()) break;
      this.#send();
    }
    scheduler.block(this, !this.#packer.isEmpty);
    this.#bound();
    this.#ready.resume();
    this.#paced.resume();
    if (this.#paced.isEmpty) this.#behind?.resume();
  }

  /** Queues the next missed events. Returns false if they wait for memory. */
  #catchUp(): boolean {
    const step = (): void => this.#watches.catchUp(this.#host.scheduler.windowBytes);
    return this.#openMemory().replay(step, (isNow) => (isNow ? this.flush() : this.#flushSoon()));
  }

  #openMemory(): SessionMemory {
    if (this.#memory !== undefined) return this.#memory;
    const isDoor = (this.peer.door ?? this.#hello?.visitor) !== undefined;
    const memory = new SessionMemory(this.#host.pipeline.admission.flow(this), {
      unreadBytes: () => this.#packer.bytes + this.#stream.bufferedBytes,
      onTurn: (isGranted, answer) => {
        // A door would repeat the read out of order. ZooKeeper's clients reconnect instead.
        if (isDoor && !isGranted) this.farewell(noAnswerMemory);
        answer();
      },
      cut: () => this.#reset(),
    });
    if (isDoor) this.#behind = new PacedReads(() => memory.isWaiting);
    if (this.#closed) memory.release();
    return (this.#memory = memory);
  }

  /** Resets a stream whose client has stopped reading, and bounds the output queued for it. */
  onBlocked(nowMs: number): void {
    const { bufferedBytes } = this.#stream;
    // A client that has read everything is not stuck: the next part is in flight.
    if (bufferedBytes !== this.#stuckBytes || bufferedBytes === 0) {
      this.#stuckBytes = bufferedBytes;
      this.#stuckSinceMs = nowMs;
    } else if (nowMs - this.#stuckSinceMs > stuckMs(bufferedBytes)) {
      return this.#reset();
    }
    this.#bound();
  }

  /** Ends the watches for which the client has lost permission, and a stranded session. */
  revoke(): void {
    this.#watches.revoke();
    if (this.#announce) this.#endIfStranded();
  }

  #endIfStranded(): void {
    if (this.session === 0 || this.#hello?.knowsGroups === true) return;
    const refusal = refuseStrandedSession(this.#host.member.tree, this.session);
    if (refusal !== undefined) this.farewell(refusal);
  }

  /** Sends the node's progress to the watches, so that they can resume without a gap. */
  progress(progress: Progress): void {
    // Progress reports would only accumulate for a client that is not reading.
    if (this.#watches.size > 0 && this.#packer.reports === 0) this.#watches.progress(progress);
  }

  get #holding(): HeldResponses {
    return (this.#held ??= new HeldResponses(() => this.#closed || this.onDrain()));
  }

  #flushSoon(wait?: Promise<unknown>): void {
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
    return (
      this.#stream.bufferedBytes + (this.#held?.bytes ?? 0) >= this.#host.scheduler.windowBytes
    );
  }

  #send(): void {
    const { scheduler } = this.#host;
    const announce = this.#input.isOpen ? this.#announce : undefined;
    while (!this.#packer.isEmpty && !this.#isBlocked) {
      announce?.zones();
      announce?.jumps();
      announce?.leader();
      scheduler.sent(this.#sendFrame(scheduler.windowBytes - this.#stream.bufferedBytes));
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
    if (this.#closed || this.#packer.isEmpty || !this.#isBlocked) return;
    const { reports, reportBytes } = this.#packer;
    if (reports > reportsMax || reportBytes > this.#host.scheduler.backlogBytes)
      this.#watches.cut();
    if (this.#packer.unboundedBytes > bufferedBytesMax) this.#reset();
  }

  /** Ends the stream and drops the output that the client has not read. */
  #reset(): void {
    const { code, message } = tooSlow();
    this.#stream.close(new MeridianError(code, message));
    this.onClose();
  }

  start(frame: IClientFrame, requests: readonly IRequest[], isEnd: boolean): void {
    if (this.session !== 0) this.#host.member.touch(this.session);
    this.#writes.acknowledge(frame.acknowledged);
    const nowMs = this.#host.clock.nowMs();
    for (const request of requests) this.#accept(request, nowMs);
    if (isEnd && frame.goodbye) this.#host.endSession(this);
  }

  #accept(request: IRequest, nowMs: number): void {
    const { pipeline } = this.#host;
    const call = pipeline.begin(meridianProtocol, this.#principal, request, request.traceparent);
    if (call.isTraced) (this.#traced ??= new Set()).add(call);
    const refusal = call.refusal ?? (this.#open >= openRequestsMax ? tooManyOpen : undefined);
    this.#open += 1;
    if (refusal !== undefined) return this.#refuse(call, refusal);
    if (this.#behind?.isHolding === true && request.ping === undefined) {
      this.#behind.add(this.#execute.bind(this, call, nowMs));
    } else this.#execute(call, nowMs);
  }

  #execute(call: MeridianCall, nowMs: number): void {
    const { request } = call;
    if (isWrite(request)) {
      this.writes += 1;
      return this.#writes.write(call);
    }
    if (request.ping !== undefined) {
      if (!request.ping.withBranches) return this.#settle(call, {});
      return this.#settle(call, { branches: this.#host.member.tree.branchesOf(this.session) });
    }
    if (request.addBranch !== undefined) return this.#addBranch(call, request.addBranch.cluster);
    this.reads += 1;
    const deadlineAtMs = this.#host.reads.deadlineAtMs(request, defaultDeadlineMs, nowMs);
    if (this.#order.isSettled && !this.#paced.isHolding) this.#read(call, deadlineAtMs);
    else this.#readLater(call, deadlineAtMs);
  }

  #addBranch(call: MeridianCall, branch: string): void {
    const { member, writes } = this.#host;
    if (!member.tree.isGroup(branch) && !member.tree.regions.includes(branch)) {
      return this.#refuse(call, { code: "BAD_ARGUMENTS", message: "there is no such cluster" });
    }
    const { session, attachment } = this;
    writes.submit({ kind: "attach-session", session, attachment, ticket: 0, branch }, (outcome) => {
      this.#settle(call, writes.responseOf(outcome, call.request.id));
    });
  }

  #refuse(call: MeridianCall, refusal: Refusal): void {
    const { request } = call;
    if (isWrite(request)) {
      // A denied write is not retried, so later writes need not wait for it.
      if (refusal.code === "PERMISSION_DENIED") this.#writes.letOthersPass(request);
      else this.#writes.noteRefused(request);
    }
    this.#settle(call, { error: encodeRefusal(refusal) });
  }

  #readLater(call: MeridianCall, deadlineAtMs: number): void {
    const early = this.#host.reads.beginBarrier(call.request, deadlineAtMs);
    const read = (): void => this.#read(call, deadlineAtMs, early);
    this.#order.afterWrites(() => {
      // Cancel a watch that is catching up right away; otherwise the cancel would wait for it.
      const { unwatch } = call.request;
      const isAtOnce = unwatch !== undefined && this.#watches.isLate(unwatch.watch);
      if (!isAtOnce && this.#paced.isHolding) this.#paced.add(read);
      else read();
    });
  }

  /**
   * Whether reads must wait, because missed events must be sent first or the client is reading
   * slowly.
   */
  get #holdsReads(): boolean {
    if (this.#watches.isCatchingUp || this.#packer.hasLongAnswer) return true;
    if (this.#memory?.isWaiting === true) return true;
    return this.#packer.bytes + this.#stream.bufferedBytes > pacedBytesMin;
  }

  #read(call: MeridianCall, deadlineAtMs: number, early?: EarlyBarrier): void {
    const { watch, unwatch, ephemerals, after } = call.request;
    const { reads, member } = this.#host;
    if (unwatch !== undefined) {
      this.#watches.end(unwatch.watch);
      return this.#settle(call, {});
    }
    if (ephemerals !== undefined) {
      return this.#settle(call, readEphemerals(member.tree, this, ephemerals));
    }
    if (this.#hello?.knowsGroups !== true && member.tree.holding.isSelective) {
      const refusal = refuseGroupRead(member.tree, call.request);
      if (refusal !== undefined) return this.#refuse(call, refusal);
    }
    if (watch === undefined) {
      const respond: Respond = (response, rest) => this.#answerRead(call, response, rest);
      return reads.execute(call.request, call.caller, deadlineAtMs, respond, this.#outlet, early);
    }
    const refused = this.#watches.refuse(watch) ?? call.caller.account?.refuseWatch();
    if (refused !== undefined) return this.#refuse(call, refused);
    reads.reach(watch.path, after, deadlineAtMs, (refusal) => {
      if (this.#closed) return;
      if (refusal !== undefined) this.#refuse(call, refusal);
      // Another watch may have been opened while this one waited for a position.
      else if (this.#watches.isCatchingUp) this.#paced.add(() => this.#openWatch(call, watch));
      else this.#openWatch(call, watch);
    });
  }

  /** Responds to a read. Its watch starts from the state that the response reflects. */
  #answerRead(call: MeridianCall, response: Encodable<IResponse>, rest?: LaterParts): void {
    const { id, thenWatch } = call.request;
    if (thenWatch !== undefined && response.error === undefined && !this.#closed) {
      const refusal = call.caller.account?.refuseWatch() ?? this.#watches.openNow(id, thenWatch);
      if (refusal !== undefined) return this.#refuse(call, refusal);
    }
    this.#settle(call, response, rest);
  }

  #openWatch(call: MeridianCall, watch: IWatch): void {
    const { member, reads } = this.#host;
    const { id, consistency } = call.request;
    const isStrict = consistency === Consistency.STRICT && !watch.isUnresumable;
    const refusal = this.#watches.open(id, watch, isStrict);
    if (refusal !== undefined) return this.#refuse(call, refusal);
    this.#settle(call, { index: member.tree.appliedIndex });
    if (this.#watches.isCatchingUp) this.#catchUp();
    reads.doubt(watch.path, watch.from, () => this.#watches.fork(id, watch.path));
  }

  #settle(
    call: MeridianCall,
    response: Encodable<IResponse>,
    rest?: LaterParts,
    isFree = false,
  ): void {
    const { settlement } = this.#host;
    if (settlement.isInUse && !isFree) return this.#settleLater(call, response, rest);
    this.#open -= 1;
    invariant(this.#open >= 0, "a request has one response");
    this.#traced?.delete(call);
    call.end(response);
    if (this.#closed) return;
    const { id } = call.request;
    // A heartbeat reveals nothing, and must not wait behind output that does.
    if (this.#held?.isHolding === true && call.request.ping !== undefined && this.#mayAnswer) {
      this.#announce?.zones();
      return this.#stream.send({ responses: [{ ...response, id }] });
    }
    const isPlain = response.error === undefined || this.#hello?.knowsGroups === true;
    const told = isPlain ? response : withoutGroups(this.#host.member.tree, response);
    this.#packer.respond(this.#withChange(told.id === id ? told : { ...told, id }), rest);
    this.#flushSoon();
  }

  /** Responds once the writes that the response reveals have settled. */
  #settleLater(call: MeridianCall, response: Encodable<IResponse>, rest?: LaterParts): void {
    const wait = waitForResponse(this.#host.settlement, call.request, response);
    const respond = (): void => this.#settle(call, response, rest, true);
    const isOrdered = (this.peer.door ?? this.#hello?.visitor ?? rest) !== undefined;
    if (wait === undefined) respond();
    else this.#holding.delay(wait, { request: call.request, response, isOrdered }, respond);
  }

  #withChange<T extends { readonly index?: number | undefined }>(answer: T): T {
    if (this.#hello?.visitor === undefined) return answer;
    const { changedIndex } = this.#host;
    return changedIndex < (answer.index ?? 0) ? { ...answer, changedIndex } : answer;
  }
}
