import { settlingMsMax } from "@meridian/routing";
import { Consistency, type IResponse, isBarring, MeridianError } from "@meridian/wire";
import { globalCluster } from "@meridian/zones";
import type { Position, PositionMap } from "../causality/position.ts";
import type { DraftRequest } from "../operations/request.ts";
import type { Holds } from "../sessions/holds.ts";
import type { Moves } from "../sessions/move-watch.ts";
import { sessionExpired, SessionKeeper, sessionlessHello } from "../sessions/session-keeper.ts";
import type { ClusterSession } from "../sessions/session.ts";
import { noteWrittenNodes } from "../sessions/written-nodes.ts";
import { type Subscription, Subscriptions } from "../watch/subscription.ts";
import { CircuitBreaker } from "./circuit-breaker.ts";
import { Connector } from "./connector.ts";
import type { DeadlineTimer } from "./deadline-timer.ts";
import { Deadlines } from "./deadlines.ts";
import { Lag, type Waiter } from "./lag.ts";
import type { NodeStream } from "./node-stream.ts";
import { largeBytesMin, Outbox } from "./outbox.ts";
import { PendingRequest, type Submission } from "./pending-request.ts";
import type { PipelineContext, PipelineOptions } from "./pipeline-context.ts";
import {
  closed,
  endOfSession,
  isPassing,
  isUncertain,
  isWithoutEffect,
  lostError,
} from "./request-error.ts";
import { holdMinMs, Throttle } from "./throttle.ts";
import { Goodbye } from "./goodbye.ts";

/** Ping interval without a session. */
const pingMs = 2_000;
/** How long a pipeline counts as in use after its last request. */
const wantedForMs = 10_000;
/** The delay to suggest to a caller whose operation fails at once. */
const outageRetryMs = 1_000;
/** Largest deadline that can be encoded in a request. */
const wireMax = 2 ** 32 - 1;
/** Maximum request size. Servers refuse a frame of 4 MiB and end its stream. */
const requestBytesMax = 3 << 20;
/** Time without a response after which the client asks its region whether it is cut off. */
const doubtMs = 500;
/**
 * With a default deadline, a node gets enough extra time to forward a request at 0.4 Mbit/s. If the
 * node timed out earlier, the whole request would have to be resent.
 */
const passedBytesPerMs = 50;
/** Server-side deadline for a write whose caller has already received UNKNOWN. */
const lateDeadlineMs = 10_000;

/**
 * Sends requests to one cluster or, without a session, to the best node of a tier. Requests are
 * sent in order. Each has exactly one outcome within its deadline, no matter how many streams
 * break.
 *
 * A numbered write stays open until a server answers it, even after its caller received UNKNOWN,
 * because the session must have no gaps in its sequence numbers. A no-op then takes its place.
 */
export class ClientPipeline {
  readonly name: string;
  readonly #context: PipelineContext;
  readonly #options: PipelineOptions;
  readonly #connector: Connector;
  readonly #breaker: CircuitBreaker;
  readonly #session: SessionKeeper | undefined;
  readonly #outbox: Outbox;
  readonly #subscriptions = new Subscriptions();
  readonly #deadlines: DeadlineTimer;
  readonly #throttle: Throttle;
  #isClosed = false;
  #isExpiring = false;
  /** What the application held in sessions that have ended, and may not have released. */
  #lost: readonly Holds[] = [];
  #wantedUntilMs = -Infinity;
  /** A running score that is positive while more than a tenth of recent requests are writes. */
  #writeLead = 0;
  #goodbye: Goodbye | undefined;
  /** Undefined until the node has been behind the token. */
  #lag: Lag | undefined;
  /** When a request last succeeded. */
  #workedAtMs = -Infinity;
  #busySinceMs = -Infinity;
  /** Until this time, the caller's region counts as cut off from the global tier. */
  #cutOffUntilMs = -Infinity;
  #cancelDoubt: (() => void) | undefined;
  #identitiesAfter: Position | undefined;

  constructor(context: PipelineContext, options: PipelineOptions) {
    const { runtime, pool, limits } = context;
    this.name = options.name;
    this.#context = context;
    this.#outbox = new Outbox(() => runtime.nowMs());
    this.#options = options;
    this.#breaker = new CircuitBreaker(limits.breakerOpenMs, () => this.#connector.mayBeLed);
    this.#throttle = new Throttle(runtime, this.#outbox, (error) => {
      if (error.code === "NOT_LEADER") this.#connector.leave(error);
      this.#pump();
    });
    this.#session = options.hasSession ? this.#newKeeper() : undefined;
    this.#connector = new Connector({
      runtime,
      pool,
      breaker: this.#breaker,
      attachTimeoutMs: limits.attachTimeoutMs,
      followsLeader: options.followsLeader,
      region: context.region,
      candidates: () => options.candidates(),
      refreshTopology: () => context.refreshTopology(),
      events: {
        hello: () => this.#session?.hello() ?? sessionlessHello(context.region),
        pingIntervalMs: () => this.#session?.pingIntervalMs ?? pingMs,
        waitedMs: () => this.waitedMs,
        expiresAtMs: () => this.#session?.confirmed.expiresAtMs ?? Infinity,
        restMs: () => (this.#isInUse || options.isWatching() ? 0 : this.#timeoutMs / 3),
        acknowledged: () => this.#outbox.acknowledged(this.#session?.current.acknowledged ?? 0),
        isWanted: () => this.isWanted || this.#goodbye !== undefined,
        isIdle: () => this.#outbox.isIdle,
        hasWritten: () => {
          const hasWritten = this.#writeLead > 0;
          this.#writeLead = 0;
          return hasWritten;
        },
        onWelcome: (stream, welcome) => {
          this.#noteIdentities(stream, welcome.identitiesAfter);
          return this.#session?.onWelcome(stream, welcome);
        },
        onZones: (version, address) => {
          this.#session?.onZonesTold(version);
          context.onZones(version, address);
        },
        onResponse: (stream, response) => this.#onResponse(stream, response),
        onWatchEvents: (stream, events) => this.#subscriptions.onEvents(stream, events),
        onLost: (stream, error) => this.#onLost(stream, error),
        onReady: () => this.#pump(),
        onUnreachable: (error) => this.#onUnreachable(error),
        onBarred: (refusal) => this.#onBarred(refusal),
      },
    });
    this.#deadlines = new Deadlines({
      name: this.name,
      runtime,
      outbox: this.#outbox,
      connector: this.#connector,
      breaker: this.#breaker,
      throttle: this.#throttle,
      unavailable: (why, cause) => this.#unavailable(why, cause),
      whyPaused: options.whyPaused,
      giveUp: (pending, error) => this.#giveUp(pending, error),
      workedAtMs: () => this.#workedAtMs,
      submit: (submission) => this.submit(submission),
      onBehind: (read, error) => this.noteBehind(read, error),
      pump: () => this.#pumpWaiting(),
    }).timer;
  }

  #newKeeper(): SessionKeeper {
    const onLapsed = (reason: MeridianError): void => this.#expire(reason);
    const events = { onLapsed, onLasting: () => this.#pumpWaiting() };
    return new SessionKeeper(this.#context, this.name, events, this.#options.moved);
  }

  /** Whether the pipeline accepts requests: it is not closed, and its session has not expired. */
  get isUsable(): boolean {
    return !this.#isClosed && this.#session?.isExpired !== true;
  }

  /**
   * Time on the runtime clock until which the session is guaranteed to be alive, or Infinity if
   * there is no session.
   */
  get leaseEndsAtMs(): number {
    return this.#session?.leaseEndsAtMs ?? Infinity;
  }

  /** The session id, or 0 if there is no session. A renewed session has a new id. */
  get sessionId(): number {
    return this.#session?.current.id ?? 0;
  }

  /** The session, if the cluster has created it and it has not expired. */
  get openSession(): ClusterSession | undefined {
    return this.isUsable && this.#session?.current.isOpen === true
      ? this.#session.confirmed
      : undefined;
  }

  /** Whether the pipeline carries a watch. */
  get hasWatches(): boolean {
    return this.#subscriptions.size > 0;
  }

  /** Whether no node can be reached. */
  get isUnreachable(): boolean {
    return this.#connector.isUnreachable;
  }

  /** The positions that the connected node has shown; undefined without a stream. */
  get shown(): PositionMap | undefined {
    return this.#connector.stream?.shown;
  }

  /**
   * The latest position that the cluster is known to have reached. Undefined until it has said that
   * it heeds the identities of writes.
   */
  get identitiesAfter(): Position | undefined {
    const told = this.#identitiesAfter;
    const seen = told && this.#context.token.get(told.cluster);
    return seen && seen.incarnation === told?.incarnation && seen.index > told.index ? seen : told;
  }

  /** How long the open requests have waited without any success; -1 if none is open. */
  get waitedMs(): number {
    if (this.#outbox.count === 0) return -1;
    return this.#context.runtime.nowMs() - Math.max(this.#workedAtMs, this.#busySinceMs);
  }

  /** Connects without a request, to keep a session alive or to hear announcements. */
  attach(): void {
    this.#connector.attach();
  }

  /** See `SessionKeeper.watchMove`. */
  watchMove(moves: Moves | undefined): void {
    this.#session?.watchMove(moves);
  }

  /** See `SessionKeeper.awaitsZones`. */
  get awaitsZones(): boolean {
    return this.#session?.awaitsZones === true;
  }

  /** See `SessionKeeper.onZonesFollowed`. */
  onZonesFollowed(): void {
    this.#session?.onZonesFollowed();
  }

  /** Submits a request. `settle` is called exactly once, possibly before this method returns. */
  submit(submission: Submission): PendingRequest {
    const pending = new PendingRequest(submission);
    const nowMs = this.#context.runtime.nowMs();
    this.#wantedUntilMs = nowMs + wantedForMs;
    const refusal = this.#admit(pending, nowMs) ?? this.#lag?.refusal(submission);
    if (refusal !== undefined) {
      pending.fail(refusal);
      return pending;
    }
    this.#writeLead += pending.isWrite ? 9 : -1;
    if (this.#outbox.count === 0) this.#busySinceMs = nowMs;
    this.#outbox.add(pending);
    this.#deadlines.setNoLaterThan(pending.deadlineAtMs);
    this.#doubtLater();
    // A process that was frozen may get here before its timers.
    const session = this.#session;
    if (session !== undefined && nowMs >= session.alarm.atMs) session.isInDoubt = true;
    const stream = this.#outbox.isFull ? undefined : this.#sendingStream();
    if (stream !== undefined && pending.bytes < largeBytesMin) {
      this.#transmit(pending, stream, nowMs);
    } else {
      pending.extensionMs = submission.extensionMs;
      this.#outbox.wait(pending);
      this.#pump();
    }
    return pending;
  }

  /** Cancels a request. A write that may have been applied fails with UNKNOWN. */
  cancel(pending: PendingRequest, reason: MeridianError): void {
    if (pending.isSettled) return;
    this.#giveUp(pending, reason);
    this.#pumpWaiting();
  }

  /**
   * Ends the requests for which there is a reason with MOVED, so that their callers look for the
   * owner again. A write that may have been applied fails with UNKNOWN. Returns whether any ended.
   */
  recall(reasonFor: (pending: PendingRequest) => string | undefined): boolean {
    const open = this.#outbox.all().filter((pending) => !pending.isSettled);
    const reasons = open.map(reasonFor);
    for (const [at, pending] of open.entries()) {
      const reason = pending.isSettled ? undefined : reasons[at];
      if (reason !== undefined) this.#giveUp(pending, new MeridianError("MOVED", reason));
    }
    return reasons.some((reason) => reason !== undefined);
  }

  /** Abandons the stream, because its node is not responding. */
  reconnect(): void {
    this.#connector.leave(this.#unavailable("no node is responding"));
  }

  /** Records that the node has not reached the token in time; see `Lag`. */
  noteBehind(read: Waiter, error: MeridianError): void {
    this.#lag ??= new Lag(this.#context.runtime, (probe) => this.submit(probe));
    this.#lag.note(read, error);
  }

  /** Whether the node is known to be behind the token in these clusters. */
  isBehind(origins: readonly string[]): boolean {
    return this.#lag?.errorFor(origins) !== undefined;
  }

  /** Starts a watch. The watch resumes on each new stream until it is unsubscribed or refused. */
  subscribe(subscription: Subscription): void {
    this.#subscriptions.add(subscription, this.#sendingStream());
    if (this.#connector.isUnreachable) {
      subscription.onUnreachable(this.#unavailable("no reachable node can serve the watch"));
    }
    this.#connector.attach();
  }

  /** Ends a watch. */
  unsubscribe(subscription: Subscription): void {
    this.#subscriptions.remove(subscription);
  }

  /** Releases all that was lost, and starts a new session if the previous one has expired. */
  renew(): void {
    this.#lost = [];
    if (!this.#isClosed) this.#session?.renew();
  }

  /**
   * Ends all open requests, and ends the session if its cluster is reachable. With `isLeft`, the
   * session is not ended explicitly, and the servers detect its end on their own. Returns the
   * session if the cluster has not confirmed its end.
   */
  async close({ isLeft = false }: { readonly isLeft?: boolean } = {}): Promise<
    ClusterSession | undefined
  > {
    if (this.#isClosed) return undefined;
    this.#isClosed = true;
    let unended = isLeft || this.#session?.mayExist !== true ? undefined : this.#session.current;
    if (unended !== undefined) {
      const { runtime, pool } = this.#context;
      const leastMs = this.#options.hasLocalReads?.() === true ? settlingMsMax : undefined;
      this.#goodbye = new Goodbye(runtime, pool.view, this.name, leastMs);
      if (!this.#connector.sayGoodbye()) this.#goodbye.end();
      if (await this.#goodbye.ended) unended = undefined;
    }
    this.#connector.close();
    this.#deadlines.clear();
    this.#throttle.close();
    this.#cancelDoubt?.();
    this.#session?.close({ isLeft });
    this.#endAll(closed());
    return unended;
  }

  #admit(pending: PendingRequest, nowMs: number): MeridianError | undefined {
    if (this.#isClosed) return closed();
    if (this.#lost.length > 0 && !this.#passesLoss(pending))
      return sessionExpired(this.name, "earlier");
    if (pending.bytes > requestBytesMax) {
      return new MeridianError("TOO_LARGE", `a request of about ${pending.bytes} bytes`);
    }
    const { outstandingMax, outstandingBytesMax } = this.#context.limits;
    if (this.#outbox.count >= outstandingMax || this.#outbox.bytes >= outstandingBytesMax) {
      const bound = `${this.#outbox.count} requests to ${this.name} are outstanding`;
      return new MeridianError("OVERLOADED", bound, { retryAfterMs: holdMinMs });
    }
    const overload = this.#throttle.refusal(this.name, nowMs);
    if (overload !== undefined) return overload;
    if (nowMs < this.#cutOffUntilMs) {
      this.#connector.attach();
      return this.#cutOff();
    }
    if (this.#breaker.failures === 0) return undefined;
    if (this.#breaker.isOpen(nowMs)) {
      this.#connector.attach();
      return this.#unavailable("no request has succeeded recently", undefined, outageRetryMs);
    }
    if (!pending.isFinal && this.#connector.isUnreachable) {
      this.#connector.attach();
      return this.#unavailable("no node is responding");
    }
    return undefined;
  }

  /** Whether a request may be sent after an expiry. The first write that may begins a session. */
  #passesLoss({ isWrite, isForHold }: PendingRequest): boolean {
    if (!isWrite) return this.isUsable;
    const lost = this.#lost.filter(({ isEmpty }) => !isEmpty);
    if (this.#isExpiring || (lost.length > 0 && isForHold !== true)) return false;
    this.#lost = lost;
    this.#session?.renew();
    return true;
  }

  /** Whether the pipeline has a stream, or tries to open one. */
  get isWanted(): boolean {
    if (this.#isClosed || this.#session?.isExpired === true) return false;
    if (this.#session?.current.isOpen === true || this.hasWatches) return true;
    return this.#isInUse || this.#options.isKept === true;
  }

  get #isInUse(): boolean {
    if (this.#goodbye !== undefined) return true;
    return this.#outbox.count > 0 || this.#context.runtime.nowMs() < this.#wantedUntilMs;
  }

  get #timeoutMs(): number {
    return this.#session?.current.timeoutMs ?? this.#context.limits.sessionTimeoutMs;
  }

  #sendingStream(): NodeStream | undefined {
    if (this.#isExpiring || this.#throttle.isBlocked) return undefined;
    if (this.#session === undefined) return this.#connector.openingStream;
    if (this.#session.isInDoubt) return undefined;
    return this.#connector.stream ?? this.#connector.hopefulStream;
  }

  /** Sends the requests and starts the watches that have waited for a request to end. */
  #pumpWaiting(): void {
    if (this.#outbox.hasWaiting || this.#subscriptions.hasWaiting) this.#pump();
  }

  #pump(): void {
    if (!this.isWanted) return;
    const stream = this.#sendingStream();
    if (stream === undefined) {
      this.#connector.attach();
      return;
    }
    this.#subscriptions.startAll(stream);
    if (!this.#outbox.hasWaiting) return;
    const nowMs = this.#context.runtime.nowMs();
    const { room } = this.#throttle;
    // A large frame would delay the welcome, which may name a better node.
    const sent = this.#outbox.takeWaiting(room, stream.welcome !== undefined);
    for (const pending of sent) this.#transmit(pending, stream, nowMs);
  }

  #transmit(pending: PendingRequest, stream: NodeStream, nowMs: number): void {
    const request = pending.id === 0 ? pending.request : pending.repetition();
    if (pending.isWrite) {
      if (pending.sequence === 0) this.#session?.current.number(pending);
      pending.wasMaybeApplied = pending.maybeApplied;
      pending.maybeApplied = true;
    } else if (this.#context.token.size > 0) {
      request.after = this.#context.token.missing(pending.origins, stream.shown);
      if (request.after.length > 0 && request.consistency !== Consistency.STRICT) {
        pending.awaited = request.after;
        this.#deadlines.setNoLaterThan((nowMs + pending.deadlineAtMs) / 2);
      }
    }
    pending.id = stream.nextId();
    pending.sentAtMs = nowMs;
    request.id = pending.id;
    request.sequence = pending.sequence;
    const leftMs = pending.isSettled ? lateDeadlineMs : pending.deadlineAtMs - nowMs;
    request.deadlineMs = Math.min(Math.max(1, Math.ceil(leftMs)), wireMax);
    if (this.#outbox.sent(pending)) return this.#sendSlowly(pending, request, stream);
    stream.send(request);
  }

  /**
   * Sends a large request with extra time, because this link and those between the nodes may be
   * slow.
   */
  #sendSlowly(pending: PendingRequest, request: DraftRequest, stream: NodeStream): void {
    const { bytes, extensionMs = 0 } = pending;
    const passingMs = Math.ceil(Math.min(bytes / passedBytesPerMs, extensionMs));
    request.deadlineMs = Math.min(request.deadlineMs + passingMs, wireMax);
    stream.send(request);
    stream.ping();
  }

  #onResponse(stream: NodeStream, response: IResponse): void {
    const pending = this.#outbox.answered(response.id);
    if (pending === undefined) {
      this.#noteIdentities(stream, response.identitiesAfter);
      this.#subscriptions.onResponse(stream, response);
      this.#pumpWaiting();
      return;
    }
    this.#throttle.leave(pending);
    const error = response.error === undefined ? undefined : MeridianError.fromWire(response.error);
    // A response with an index comes from the log, so a retry would return the same result.
    const isForgotten = error?.code === "UNKNOWN" && response.index > 0;
    if (error === undefined || isForgotten || !this.#postpones(pending, error)) {
      this.#complete(pending, error, response, stream);
    }
    if (this.#outbox.isIdle) this.#connector.idle();
    this.#pumpWaiting();
  }

  #complete(
    pending: PendingRequest,
    error: MeridianError | undefined,
    response: IResponse,
    stream: NodeStream,
  ): void {
    this.#outbox.finish(pending);
    if (error === undefined || !isPassing(error.code)) {
      this.#breaker.succeeded();
      this.#workedAtMs = this.#context.runtime.nowMs();
      this.#cutOffUntilMs = -Infinity;
      this.#throttle.succeeded();
    }
    if (pending.sequence > 0) this.#session?.current.answered(pending);
    if (error?.code === "MOVED") this.#outbox.moved(pending);
    if (pending.sequence > 0)
      noteWrittenNodes(this.#session?.current, this.#options, pending, response, error);
    this.#moveToken(stream, response);
    if (pending.isSettled) return;
    pending.isSettled = true;
    pending.settle(error, response, stream);
  }

  #noteIdentities({ welcome }: NodeStream, index: number): void {
    if (welcome === undefined || !(index > 0)) return;
    this.#identitiesAfter = { cluster: welcome.cluster, incarnation: welcome.incarnation, index };
  }

  #moveToken(stream: NodeStream, response: IResponse): void {
    const { token } = this.#context;
    if (stream.welcome !== undefined && response.index > 0) {
      token.add(stream.welcome.cluster, stream.welcome.incarnation, response.index);
    }
    if (response.positions.length > 0) token.addAll(response.positions);
  }

  /** Whether an error is temporary, so that the request stays open. */
  #postpones(pending: PendingRequest, error: MeridianError): boolean {
    const end = endOfSession(error);
    if (end !== undefined && this.#session !== undefined) {
      pending.maybeApplied = pending.wasMaybeApplied;
      this.#outbox.refused(pending);
      this.#expireSoon(end);
      return true;
    }
    if (!pending.isWrite && !pending.isFinal) return false;
    const isRefused = isPassing(error.code);
    if (!isRefused && !(pending.sequence > 0 && isUncertain(error.code))) return false;
    if (isRefused) pending.maybeApplied = pending.wasMaybeApplied;
    pending.refusal = error;
    this.#outbox.refused(pending);
    if (error.code !== "OVERLOADED") this.#breaker.failed(this.#context.runtime.nowMs());
    this.#throttle.holdBack(error, pending);
    return true;
  }

  #onLost(stream: NodeStream, error: MeridianError | undefined): void {
    this.#session?.onLost(stream, error === undefined || this.#isClosed);
    this.#subscriptions.lost();
    const isVoid = stream.wasDismissed || (error !== undefined && isWithoutEffect(error));
    if (stream.welcome === undefined && isVoid) {
      // A node executes no requests before it sends the welcome, and the connection may never have
      // been established at all.
      for (const pending of this.#outbox.all()) {
        if (pending.sentAtMs >= stream.openedAtMs) pending.maybeApplied = pending.wasMaybeApplied;
      }
    }
    this.#outbox.rewind();
    this.#throttle.rewind();
    if (error !== undefined) this.#onStreamError(error);
  }

  #onStreamError(error: MeridianError): void {
    const end = endOfSession(error);
    if (end !== undefined || isBarring(error.code)) {
      this.#goodbye?.end(error.code === "SESSION_EXPIRED");
    }
    if (this.#isClosed) return;
    if (end !== undefined && this.#session !== undefined) this.#expire(end);
    if (!isBarring(error.code)) return;
    this.#endAll(error);
    this.#subscriptions.refuseAll(error);
  }

  /**
   * Expires the session after processing the remaining responses in the same frame, because they
   * report the outcome of each write.
   */
  #expireSoon(reason: MeridianError): void {
    if (this.#isExpiring) return;
    this.#isExpiring = true;
    this.#context.runtime.defer(() => this.#expire(reason));
  }

  #expire(reason: MeridianError): void {
    const session = this.#session;
    this.#isExpiring = false;
    if (session === undefined || session.isExpired || this.#isClosed) return;
    this.#outbox.rewind();
    this.#throttle.rewind();
    const isVacated = this.#options.isVacated?.(session.current, session.isStranger) === true;
    // A moved session takes no writes, and so needs no successor.
    const isMoved = this.#options.moved !== undefined;
    const isSilent = isVacated ? !isMoved : session.isReplaceable;
    const lost = [...this.#lost, session.current.holds];
    if (!isSilent) {
      // The places of waiters are no holds, so their loss stops no other request.
      const goesOn = !isMoved && this.#outbox.count > 0 && lost.every(({ isEmpty }) => isEmpty);
      // Expire the session first, so that a caller that reacts immediately cannot reuse it.
      this.#lost = lost;
      this.#isExpiring = true;
      try {
        session.expire(!isVacated);
      } finally {
        this.#isExpiring = false;
      }
      this.#connector.detach();
      if (!goesOn || this.#isClosed) return this.#endAll(reason);
    }
    for (const pending of this.#outbox.all()) {
      if (pending.isSettled || pending.maybeApplied) {
        this.#end(pending, lostError(pending, reason));
      } else pending.sequence = 0;
    }
    if (isSilent) session.replace(!isVacated);
    else this.renew();
    this.#connector.restart();
    this.#pump();
  }

  /** Asks the view whether the caller's region is cut off, while the global tier does not work. */
  #doubtLater(): void {
    if (this.name === globalCluster)
      this.#cancelDoubt ??= this.#context.pool.view.listen(() => this.#doubt());
  }

  #doubt(): void {
    const { runtime } = this.#context;
    if (this.#outbox.count === 0) {
      this.#cancelDoubt?.();
      this.#cancelDoubt = undefined;
    }
    if (this.waitedMs < doubtMs || this.#isClosed || !this.#context.isCutOff()) return;
    this.#cutOffUntilMs = runtime.nowMs() + outageRetryMs;
    for (const pending of this.#outbox.all()) {
      // A write that was already sent may still be answered, so it keeps its deadline.
      if (!pending.isSettled && !pending.maybeApplied) this.#giveUp(pending, this.#cutOff());
    }
  }

  #cutOff(): MeridianError {
    const { region } = this.#context;
    const why = `the region ${region} is cut off from the global tier, or the tier has no quorum`;
    return this.#unavailable(why, undefined, outageRetryMs);
  }

  #onUnreachable(error: MeridianError): void {
    this.#goodbye?.end();
    const why = this.#unavailable("no node is responding", error);
    for (const pending of this.#outbox.all()) {
      if (!pending.isFinal && !pending.isSettled) this.#giveUp(pending, why);
    }
    this.#subscriptions.unreachable(why);
  }

  /** Fails all requests and watches. The session keeps its order, for a reinstated client. */
  #onBarred(refusal: MeridianError): void {
    for (const pending of this.#outbox.all()) {
      if (!pending.isSettled) this.#giveUp(pending, refusal);
    }
    this.#subscriptions.refuseAll(refusal);
  }

  /**
   * Fails a request with the error, or with UNKNOWN if it is a write that may have been applied.
   */
  #giveUp(pending: PendingRequest, error: MeridianError): void {
    if (pending.sequence === 0) return this.#end(pending, error);
    const told = lostError(pending, error);
    const stream = this.#connector.stream ?? this.#connector.hopefulStream;
    if (this.#outbox.isInFlight(pending)) stream?.abandon(pending.sequence);
    pending.fail(told);
  }

  #end(pending: PendingRequest, error: MeridianError): void {
    if (this.#outbox.finish(pending)) this.#throttle.leave(pending);
    if (!pending.isSettled) pending.fail(error);
  }

  #endAll(error: MeridianError): void {
    for (const pending of this.#outbox.all()) this.#end(pending, lostError(pending, error));
  }

  #unavailable(why: string, cause?: MeridianError, retryAfterMs: number = 0): MeridianError {
    const options = cause === undefined ? { retryAfterMs } : { retryAfterMs, cause };
    const { failure, refusal } = this.#connector;
    if (refusal !== undefined) return refusal;
    const last = failure === undefined ? "" : ` (${failure.description})`;
    return new MeridianError(this.#options.unavailable, `${this.name}: ${why}${last}`, options);
  }
}
