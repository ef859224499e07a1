import {
  type AcceptedStream,
  type Caller,
  type CoordinationHandlers,
  type FrameHandler,
  type WatchHandler,
  type WatchStream,
} from "@meridian/transport";
import { type AccessRules, type Applied, validatePath, type Zone } from "@meridian/tree";
import {
  type Encodable,
  type IClientConnection,
  type IClientFrame,
  type IHello,
  type IServerFrame,
  type IWatch,
  Request,
} from "@meridian/wire";
import type { CallAudit } from "../access/call-audit.ts";
import { refuseOutdated } from "../access/outdated-rules.ts";
import { UnaryCalls } from "../calls/unary-calls.ts";
import { type Clock, inStep } from "../clock.ts";
import { type ServingNode, positionOf } from "../serving-node.ts";
import type { Principal } from "../pipeline/call.ts";
import { type MeridianCall, meridianProtocol } from "../pipeline/meridian-protocol.ts";
import { Pipeline, type PipelineLimits, type PipelineRecorders } from "../pipeline/pipeline.ts";
import type { Reads } from "../reads/reads.ts";
import { noLeader, notAdmitted } from "../redirect.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import { regionOf } from "../residency.ts";
import { StreamScheduler } from "../streams/stream-scheduler.ts";
import { ProgressRounds, type ProgressStream } from "../watches/progress-rounds.ts";
import { isKnownKind } from "../watches/watch-events.ts";
import { progressAtTable, progressOf } from "../watches/watch-origins.ts";
import { WatchRegistry } from "../watches/watch-registry.ts";
import { type LoneWatch, type RouteWatch, StandaloneWatch } from "../watches/standalone-watch.ts";
import type { WriteOutcome } from "../writes/offered-write.ts";
import type { Writes } from "../writes/writes.ts";
import { SessionOpening, type TimeoutLimits } from "./session-opening.ts";
import { SessionStream, type StreamHost } from "./session-stream.ts";
import type { Settlement } from "../settlement/settlement.ts";
import { sessionEnds } from "../settlement/unsettled-writes.ts";

/** Limits on a node's client streams and sessions. */
export interface SessionLimits extends TimeoutLimits, PipelineLimits {
  /** Maximum number of client streams on this node. */
  readonly streamsMax: number;
}

const noRequest = Request.decode(new Uint8Array(0));
const sweepPeriodMs = 100;
/**
 * Number of sessions that one sweep redirects to another member. The remaining clients leave on
 * their own, at different times, because they receive no responses.
 */
const redirectsPerSweep = 25;
/** Number of clients notified of a new zone table per sweep. */
const notifiedPerSweep = 1_000;

/** The client-facing service of a node: sessions, reads, writes and watches over its tree. */
export class SessionService implements StreamHost {
  readonly member: ServingNode;
  readonly reads: Reads;
  readonly writes: Writes;
  readonly watches: WatchRegistry = new WatchRegistry();
  readonly scheduler: StreamScheduler;
  readonly pipeline: Pipeline;
  readonly settlement: Settlement;
  /** Serves the operations without a session. */
  readonly calls: UnaryCalls;
  readonly clock: Clock;
  /** Records client activity; undefined if auditing is off. */
  readonly audit: CallAudit | undefined;
  /** See `StreamHost`. */
  changedIndex: number = Infinity;
  #served: unknown;
  #jumps = 0;
  readonly #limits: SessionLimits;
  readonly #opening: SessionOpening;
  readonly #streams = new Set<SessionStream>();
  /** Streams of watches without a session. */
  readonly #watchers = new Set<LoneWatch>();
  /** Streams whose responses are held until the leader is reachable again. */
  readonly #awaitingLeader = new Set<SessionStream>();
  #copyCount = 0;
  /** The number of ranges that the tree lacked after the last entry. */
  #lackCount = 0;
  readonly #progress: ProgressRounds = new ProgressRounds(() => this.#allStreams());
  readonly #cancelSweeps: () => void;
  /** The access rules and zones under which the open watches were last checked. */
  #rules: AccessRules | undefined;
  #guard: unknown;
  #isClosing = true;
  #residency: readonly Zone[] = [];
  /** The zone table announced to clients, and the clients that have yet to be notified. */
  #zones: readonly Zone[] = [];
  #untold: Iterator<SessionStream, undefined> | undefined;

  constructor(
    member: ServingNode,
    clock: Clock,
    random: () => number,
    limits: SessionLimits,
    recorders: PipelineRecorders = {},
  ) {
    this.member = member;
    this.pipeline = new Pipeline(member, clock, random, limits, recorders);
    this.audit = this.pipeline.audit;
    this.reads = this.pipeline.reads;
    this.writes = this.pipeline.writes;
    this.settlement = this.pipeline.settlement;
    this.settlement.review(true);
    this.scheduler = new StreamScheduler(clock);
    this.clock = clock;
    this.#limits = limits;
    this.#opening = new SessionOpening(member, clock, random, this.writes, limits);
    this.calls = new UnaryCalls(member, this.pipeline, this.#opening, clock);
    this.#cancelSweeps = inStep(clock, sweepPeriodMs, () => this.#sweep());
  }

  /** Number of connected client streams. */
  get connections(): number {
    return this.#streams.size + this.#watchers.size;
  }

  /** All client streams, with or without a session. */
  streams(): Iterable<SessionStream> {
    return this.#streams;
  }

  /** The handlers of the Coordination service. */
  handlers(): CoordinationHandlers {
    return {
      session: (stream, caller) => this.accept(stream, caller),
      execute: (request, caller, options) => this.calls.answer(request, caller, options),
      watch: (watch, stream, caller, options) => this.watch(watch, stream, caller, options),
      admission: this.pipeline.admission,
    };
  }

  /** Accepts a client's stream. */
  accept(
    stream: AcceptedStream<Encodable<IServerFrame>>,
    caller?: Caller,
  ): FrameHandler<IClientFrame> {
    const session = new SessionStream(this, stream, caller ?? {});
    this.#streams.add(session);
    if (this.connections > this.#limits.streamsMax) session.farewell(this.#full());
    return session;
  }

  /**
   * Fires watches for an applied entry, and closes the streams of any sessions that the entry
   * ended.
   */
  onApplied(applied: Applied): void {
    const { tree } = this.member;
    const before = this.#residency;
    const hasZones = tree.zonesInForce !== before;
    const hasRules = tree.rules !== this.#rules || tree.stores.guard !== this.#guard;
    if (hasZones) this.settlement.review(false);
    if (this.settlement.isInUse) this.settlement.onApplied(applied);
    if (hasZones || applied.transactions.length > 0) this.changedIndex = applied.index;
    this.#tellRemoved();
    if (tree.jumps.length !== this.#jumps) this.#tellJumps();
    if (hasRules) this.#revoke();
    const redirect = hasZones && !hasRules ? () => this.#revoke() : undefined;
    this.watches.onApplied(applied.transactions, tree, redirect);
    this.#tellCopied();
    if (hasZones) {
      this.member.onZones?.();
      this.#tellSealed(before);
    }
    if (applied.attached !== undefined) this.#opening.onAttached(applied.attached);
    for (const session of applied.endedSessions) {
      const message = `session ${session} has ended`;
      this.#opening
        .holderOf(session)
        ?.farewell({ code: "SESSION_EXPIRED", message }, applied.index);
    }
  }

  /** Makes clients reconnect and resume from their positions once the history is replaced. */
  onRestored(): void {
    this.changedIndex = Infinity;
    this.settlement.review(true);
    this.drain({
      code: "NOT_LEADER",
      message:
        "this node caught up from a snapshot or removed a restricted zone: resume the session",
    });
  }

  /** Sends the collected output at the end of a turn. */
  onTurnEnd(): void {
    this.reads.positions.settle();
    if (this.#awaitingLeader.size > 0 && this.member.vouches) this.#releaseAnswers();
    // Writes may be waiting for their zone's new owner.
    if (this.member.tree.zonesInForce !== this.#zones) this.#tellZones();
    this.scheduler.flush();
  }

  awaitLeader(stream: SessionStream): void {
    this.#awaitingLeader.add(stream);
  }

  open(stream: SessionStream, hello: IHello): void {
    if (!isName(hello.region)) {
      const message = "a region name must not exceed 63 characters or contain spaces";
      return stream.farewell({ code: "BAD_ARGUMENTS", message });
    }
    this.#opening.add(stream, hello);
  }

  endSession(stream: SessionStream): void {
    const { session } = stream;
    if (session === 0) return stream.farewell({ code: "SESSION_EXPIRED", message: "goodbye" });
    this.writes.submit({ kind: "close-session", session, isWhole: true }, (outcome) => {
      // The session may still exist, so the client must not be told that it has ended.
      const isEnded = outcome.kind === "applied" && outcome.applied.result.kind !== "failed";
      if (!isEnded) return stream.farewell(noLeader(this.member));
      stream.farewell({ code: "SESSION_EXPIRED", message: `session ${session} was closed` });
    });
  }

  /** Ends a session at an operator's request. */
  async end(session: number): Promise<WriteOutcome> {
    if (!this.member.serving) return { kind: "unavailable" };
    const outcome = await new Promise<WriteOutcome>((done) =>
      this.writes.submit({ kind: "close-session", session, isWhole: true }, done),
    );
    await this.settlement.wait([sessionEnds]);
    return outcome;
  }

  /** The connection of a session's client, if it is connected to this node. */
  connectionOf(session: number): Encodable<IClientConnection> | undefined {
    const stream = this.#opening.holderOf(session);
    if (stream === undefined) return undefined;
    const { region, address, watchCount: watches } = stream;
    return { region, address, watches };
  }

  forget(stream: SessionStream): void {
    this.#streams.delete(stream);
    this.#awaitingLeader.delete(stream);
    this.scheduler.forget(stream);
    this.#opening.forget(stream);
  }

  /** Opens one watch without a session. `route` may return a watch that another node serves. */
  watch(
    watch: IWatch,
    stream: WatchStream,
    caller: Partial<Caller> = {},
    { region = "", route }: { readonly region?: string; readonly route?: RouteWatch } = {},
  ): WatchHandler {
    const call = this.#beginWatch(watch, caller, region);
    const { caller: principal } = call;
    const { account } = principal;
    const use = { watchCount: 1 };
    const onEnd = (): void => {
      this.#watchers.delete(watcher);
      account?.leave(use);
    };
    const unfit = call.refusal ?? this.#refuseWatch(watch);
    const watcher: LoneWatch =
      (unfit === undefined ? route?.(principal, onEnd) : undefined) ??
      new StandaloneWatch(this, stream, principal, onEnd);
    this.#watchers.add(watcher);
    const refused = unfit ?? account?.refuseWatch() ?? account?.enter(use) ?? watcher.open(watch);
    call.end(refused === undefined ? {} : { error: encodeRefusal(refused) });
    if (refused !== undefined) watcher.close(refused);
    return watcher;
  }

  /** Opens a watch that another node received, counted and admitted. */
  watchForwarded(watch: IWatch, stream: WatchStream, principal: Principal): WatchHandler {
    const watcher = new StandaloneWatch(this, stream, principal, () => {
      this.#watchers.delete(watcher);
    });
    const unfit = this.#refuseWatch(watch);
    this.#watchers.add(watcher);
    const refused = unfit ?? watcher.open(watch);
    if (refused === undefined) return watcher;
    if (refused.code.endsWith("_DENIED")) this.audit?.refuse(principal, "watch", watch.path);
    watcher.close(refused);
    return watcher;
  }

  /** Redirects all clients, for example because this node is stopping. */
  drain(refusal: Refusal): void {
    for (const stream of this.#streams) stream.farewell(refusal);
    for (const watcher of this.#watchers) watcher.close(refusal);
  }

  /** Stops the service. */
  stop(): void {
    this.#cancelSweeps();
    this.#opening.stop();
    this.reads.positions.expire(Infinity);
    this.drain({ code: "NOT_LEADER", message: "this node is stopping: reconnect to another node" });
  }

  /** Ends watches once the access rules are older than their grace period. */
  #checkAge(): void {
    const isOutdated = refuseOutdated(this.member, []) !== undefined;
    if (isOutdated && !this.pipeline.isOutdated) this.#revoke();
    this.pipeline.isOutdated = isOutdated;
  }

  /** Ends watches that new access rules, stores or zones no longer permit. */
  #revoke(): void {
    const { rules, stores, zonesInForce, isRestricted, holding } = this.member.tree;
    this.#rules = rules;
    this.#guard = stores.guard;
    this.#residency = zonesInForce;
    const isPlain =
      (rules ?? stores.guard) === undefined &&
      !isRestricted &&
      !this.member.tree.isUnconfirmed &&
      !holding.isGroup &&
      !holding.isSelective;
    // A range is closed before it becomes eventual.
    const wasClosed = this.#isClosing;
    this.#isClosing = holding.zones.isMoving;
    if (isPlain && !wasClosed) return;
    for (const stream of this.#streams) stream.revoke();
    for (const watcher of this.#watchers) watcher.revoke();
  }

  #beginWatch(watch: IWatch, caller: Partial<Caller>, region: string): MeridianCall {
    const { identities = [], address = "", traceparent = "" } = caller;
    const principal = this.pipeline.identify(
      "unary",
      identities,
      address,
      regionOf(caller, region),
    );
    return this.pipeline.begin(meridianProtocol, principal, { ...noRequest, watch }, traceparent);
  }

  #refuseWatch({ path, kind }: IWatch): Refusal | undefined {
    const fault = validatePath(path);
    if (fault !== undefined) return { code: "BAD_PATH", message: fault };
    if (!this.member.takesPart) return notAdmitted(this.member);
    if (this.connections >= this.#limits.streamsMax) return this.#full();
    if (isKnownKind(kind)) return undefined;
    return {
      code: "UNSUPPORTED",
      message: `this version does not support watches of kind ${kind}`,
    };
  }

  #full(): Refusal {
    const message =
      `this node has reached its limit of ${this.#limits.streamsMax} streams: ` +
      "try another node";
    return { code: "OVERLOADED", message, retryAfterMs: 1_000 };
  }

  #releaseAnswers(): void {
    for (const stream of this.#awaitingLeader) this.scheduler.soon(stream);
    this.#awaitingLeader.clear();
  }

  #sweep(): void {
    const nowMs = this.clock.nowMs();
    this.reads.positions.expire(nowMs);
    if (this.settlement.isPending) this.settlement.sweep();
    this.scheduler.watch(nowMs);
    this.#checkAge();
    this.#tellZones();
    this.#tellProgress();
    if (this.member.vouches) this.#releaseAnswers();
    this.scheduler.flush();
    if (!this.member.serving) this.#redirectSome();
  }

  /**
   * Notifies clients of a new zone table, a few per sweep, because each of them then fetches it.
   */
  #tellZones(): void {
    const { tree } = this.member;
    const zones = tree.zonesInForce;
    if (zones !== this.#zones) {
      const isFirst = this.#zones.length === 0;
      this.#zones = zones;
      this.#untold = isFirst ? undefined : this.#streams.values();
    }
    for (let told = 0; this.#untold !== undefined && told < notifiedPerSweep; told += 1) {
      const { value: stream } = this.#untold.next();
      if (stream === undefined) this.#untold = undefined;
      else stream.tellZones();
    }
  }

  /** A door that reads from a mirror needs a jump before its client's next request gets here. */
  #tellJumps(): void {
    this.#jumps = this.member.tree.jumps.length;
    for (const stream of this.#streams) stream.tellJumps();
  }

  /** Ends the streams of doors whose store is gone. */
  #tellRemoved(): void {
    const { stores } = this.member.tree;
    if (stores.served === this.#served) return;
    this.#served = stores.served;
    for (const stream of this.#streams) {
      const message = stores.refuseDoor(stream.storeId);
      if (message !== undefined) stream.farewell({ code: "NOT_LEADER", message });
    }
  }

  #tellSealed(before: readonly Zone[]): void {
    for (const stream of this.#streams) {
      const unsettled = this.#opening.refuseUnsettled(
        this.member.tree.session(stream.session)?.store,
      );
      if (unsettled !== undefined) stream.farewell(unsettled);
    }
    const progress = this.watches.size > 0 && progressAtTable(this.member, before);
    if (progress) for (const stream of this.#allStreams()) stream.progress(progress);
  }

  /** No watch can resume from before a copy, so those that have outlasted one get new positions. */
  #tellCopied(): void {
    const { tree } = this.member;
    const hasCluster = tree.copyCount !== this.#copyCount;
    const hasRange = tree.ranges.lacks.all.length < this.#lackCount;
    this.#copyCount = tree.copyCount;
    this.#lackCount = tree.ranges.lacks.all.length;
    if (!(hasCluster || hasRange) || this.watches.size === 0) return;
    if (hasCluster) this.watches.onCopied(tree);
    const progress = progressOf(tree, positionOf(this.member));
    for (const stream of this.#allStreams()) stream.progress(progress);
  }

  #tellProgress(): void {
    if (this.watches.size === 0) return;
    // An edge's positions also advance without a transaction.
    this.watches.onApplied([], this.member.tree);
    const progress = progressOf(this.member.tree, positionOf(this.member));
    this.#progress.advance(this.connections, sweepPeriodMs, progress);
  }

  *#allStreams(): Generator<ProgressStream, undefined> {
    yield* this.#streams;
    yield* this.#watchers;
    return undefined;
  }

  /**
   * Redirects a few sessions at a time, because redirecting all at once would overload the other
   * members.
   */
  #redirectSome(): void {
    let left = redirectsPerSweep;
    for (const stream of this.#streams) {
      if (!stream.needsLeader) continue;
      stream.farewell(noLeader(this.member));
      left -= 1;
      if (left === 0) break;
    }
  }
}

/** Whether a region name is safe to show in tables and logs. It may be empty. */
function isName(region: string): boolean {
  return /^[^\s\p{C}]{0,63}$/u.test(region);
}
