import type { Place } from "@meridian/routing";
import { type Contact, retries, Retry } from "@meridian/transport";
import { type IHello, type IWelcome, MeridianError, Tier } from "@meridian/wire";
import type { Runtime } from "../runtime.ts";
import type { ChannelPool } from "./channel.ts";
import { type CircuitBreaker, forgetMs } from "./circuit-breaker.ts";
import { Attempts } from "./attempts.ts";
import { NodeStream, type NodeStreamEvents } from "./node-stream.ts";

/** Callbacks to the owner of a connector. */
interface ConnectorEvents extends Omit<
  NodeStreamEvents,
  "onDown" | "onZones" | "onMoveAsked" | "onLeader"
> {
  /** Returns the hello for the next stream. */
  hello(): IHello;
  pingIntervalMs(): number;
  /** Whether a stream is needed now or soon. */
  isWanted(): boolean;
  /**
   * Whether no request is in flight, so that the stream can be replaced without resending anything.
   */
  isIdle(): boolean;
  /** Whether writes made up a significant share of the requests since the last call. */
  hasWritten(): boolean;
  /** Called when the node at `address` announces a zone table version. */
  onZones(version: number, address: string): void;
  /**
   * Called when the stream has ended, so requests in flight must be resent. If there is no error,
   * the connector replaced the stream deliberately.
   */
  onLost(stream: NodeStream, error: MeridianError | undefined): void;
  /** Called when a stream is ready for requests or is expected to be ready soon. */
  onReady(): void;
  /** Called when all candidates have failed since the last success. */
  onUnreachable(error: MeridianError): void;
  /** Called after each attempt while no candidate accepts the client's credentials. */
  onBarred(refusal: MeridianError): void;
}

/** Options for a connector. */
export interface ConnectorOptions {
  readonly runtime: Runtime;
  readonly pool: ChannelPool;
  readonly breaker: CircuitBreaker;
  readonly attachTimeoutMs: number;
  /** Whether to reconnect to the member where writes are fastest; see `Connector.#fastest`. */
  readonly followsLeader: boolean;
  /** The caller's region. */
  readonly region: string;
  candidates(): readonly Place[];
  refreshTopology(): Promise<void>;
  readonly events: ConnectorEvents;
}

/** Maximum wait for a stream to a non-leader to become idle before it is replaced. */
const moveMaxMs = 500;
/** A channel that has received data within this time counts as connected. */
const freshMs = 2_000;

/**
 * Maintains a stream to one of several nodes. It chooses the node, connects, backs off with jitter
 * and switches to the leader. It holds no requests: its owner resends them when a stream is lost.
 */
export class Connector {
  /** Why the last attempt to connect failed; undefined after a success. */
  failure: MeridianError | undefined;
  readonly #options: ConnectorOptions;
  readonly #attempts: Attempts;
  /** Its random delay keeps the clients of a node from reaching a new leader all at once. */
  readonly #reconsider: Retry;
  /** The node to try first, until it fails. */
  #preferred: string | undefined;
  #stream: NodeStream | undefined;
  #failures = 0;
  #failedAtMs = -Infinity;
  #hasStalled = false;
  #isClosed = false;
  #isLeaving = false;
  #isMoving = false;
  /**
   * The member that a busy node redirected this client to. The client leaves that member for the
   * leader only if it writes.
   */
  #assigned: string | undefined;
  #cancelMove: (() => void) | undefined;
  #unlisten: (() => void) | undefined;

  constructor(options: ConnectorOptions) {
    this.#options = options;
    this.#attempts = new Attempts(options.runtime, options.pool.view);
    this.#reconsider = new Retry(options.runtime, retries.move);
  }

  /**
   * The stream to send requests on. Its node has accepted it, and it is not about to be replaced.
   */
  get stream(): NodeStream | undefined {
    return this.#isMoving || this.#stream?.welcome === undefined ? undefined : this.#stream;
  }

  /**
   * A stream that has not been accepted yet, but whose connection worked recently. Requests may be
   * sent along with the hello, which saves a round trip.
   */
  get hopefulStream(): NodeStream | undefined {
    const stream = this.#stream;
    if (stream === undefined || this.#isMoving) return undefined;
    const isFresh = this.#options.runtime.nowMs() - stream.pooled.heardAtMs < freshMs;
    return isFresh ? stream : undefined;
  }

  /** The stream that is being opened, regardless of the state of its connection. */
  get openingStream(): NodeStream | undefined {
    return this.#isMoving ? undefined : this.#stream;
  }

  /**
   * Whether all candidates are unreachable. Every region with candidates must have failed since the
   * last success, and one further attempt must have failed too, because a single broken connection
   * proves little. A hung connection is enough by itself, because detecting it already took a long
   * time.
   */
  get isUnreachable(): boolean {
    if (this.#stream?.welcome !== undefined || this.#failures === 0) return false;
    if (this.#options.runtime.nowMs() - this.#failedAtMs > forgetMs) return false;
    const candidates = this.#options.candidates();
    if (this.#attempts.refusals.untried(candidates).length > 0) return false;
    const regions = new Set(candidates.map(({ region }) => region)).size;
    return this.#failures > regions || (this.#hasStalled && this.#failures >= regions);
  }

  /** Whether there is a stream, and the view does not know its node to lack a leader. */
  get mayBeLed(): boolean {
    const { view } = this.#options.pool;
    const place = this.stream?.place;
    if (place === undefined || place.role === "edge") return place !== undefined;
    view.doubt(place.cluster, view.contactOf(place));
    return !view.contactOf(place).isUnfit;
  }

  /** The refusal of the client's credentials, if that is why there is no stream. */
  get refusal(): MeridianError | undefined {
    const { runtime } = this.#options;
    return this.#attempts.refusals.repeated(this.#options.candidates(), runtime.nowMs());
  }

  /** Connects, unless a stream exists or an attempt is in progress. */
  attach(): void {
    if (this.#isClosed || this.#stream !== undefined || this.#attempts.retry.isPending) return;
    this.#connect();
  }

  /** Signals that no request is in flight, which triggers any pending stream replacement. */
  idle(): void {
    if (this.#isMoving) this.#exchange();
  }

  /** Abandons the stream and switches to a better node, which the error may name. */
  leave(error: MeridianError): void {
    this.#stream?.fail(error);
  }

  /** Opens a new stream to the same node, because the session has been replaced. */
  restart(): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    this.#preferred = stream.place.node;
    this.#drop();
    stream.close();
    this.#options.events.onLost(stream, undefined);
    this.attach();
  }

  /**
   * Asks the server to end the session, on this stream and on each later one. Returns false if
   * there is no stream, and no node is reachable.
   */
  sayGoodbye(): boolean {
    if (this.#stream === undefined && this.isUnreachable) return false;
    this.#isLeaving = true;
    // Even if the node has not answered the hello yet, it processes the hello before the goodbye.
    this.#stream?.sayGoodbye();
    this.attach();
    return true;
  }

  /** Closes the stream without notifying the owner. The connector can connect again. */
  detach(): void {
    const stream = this.#stream;
    this.#drop();
    stream?.close();
  }

  /** Closes the connector permanently, without notifying the owner. */
  close(): void {
    this.#isClosed = true;
    this.#attempts.retry.cancel();
    this.detach();
  }

  #connect(): void {
    const { runtime, pool, events } = this.#options;
    const candidates = this.#options.candidates();
    const leader = this.#contactOf(pool.view.leaderOf(candidates[0]?.cluster ?? ""));
    const isSought = this.#options.followsLeader && leader?.isAnswering && events.restMs() === 0;
    const node = this.#preferred ?? (isSought ? this.#fastest(leader.endpoint.node) : undefined);
    const place = this.#attempts.next(candidates, node);
    if (place === undefined) {
      void this.#options.refreshTopology();
      this.#onFailure(new MeridianError("REGION_UNAVAILABLE", "no nodes are known"));
      return;
    }
    const stream = new NodeStream({
      runtime,
      view: pool.view,
      pooled: pool.to(place.address),
      place,
      hello: { ...events.hello(), cluster: place.role === "edge" ? "" : place.cluster },
      attachTimeoutMs: this.#options.attachTimeoutMs,
      pingIntervalMs: events.pingIntervalMs(),
      events: {
        onWelcome: (from, welcome) => this.#onWelcome(from, welcome),
        onResponse: (from, response) => events.onResponse(from, response),
        onWatchEvents: (from, batch) => events.onWatchEvents(from, batch),
        onDown: (from, error) => this.#onDown(from, error),
        onMoveAsked: (from, node) => void this.#moveAsAsked(from, node),
        onZones: (version) => events.onZones(version, place.address),
        onLeader: (from) => this.#onLeader(from),
        waitedMs: () => events.waitedMs(),
        expiresAtMs: () => events.expiresAtMs(),
        restMs: () => events.restMs(),
        acknowledged: () => events.acknowledged(),
      },
    });
    this.#stream = stream;
    stream.open();
    if (this.#isLeaving) stream.sayGoodbye();
    if (this.#stream === stream) events.onReady();
  }

  #onWelcome(stream: NodeStream, welcome: IWelcome): void {
    this.#attempts.succeeded(stream.place);
    this.#failures = 0;
    this.failure = undefined;
    this.#hasStalled = false;
    if (welcome.leader !== "" || welcome.tier === Tier.EDGE) this.#options.breaker.succeeded();
    this.#options.events.onWelcome(stream, welcome);
    if (this.#stream !== stream) return;
    this.#considerLeader(stream);
    if (this.stream !== undefined) this.#options.events.onReady();
  }

  /** A node that had no leader at the welcome shows only now that the outage is over. */
  #onLeader(stream: NodeStream): void {
    this.#options.breaker.succeeded();
    this.#considerLeaderLater(stream);
  }

  #considerLeader(stream: NodeStream): void {
    const { followsLeader, events } = this.#options;
    const { leader, place } = stream;
    const node = followsLeader ? this.#fastest(leader, place) : place.node;
    // The choice between a near voter and a distant leader changes with the voter's health.
    if (node === place.node && (!followsLeader || this.#nearVoters(leader).length === 0)) return;
    // An idle client gains nothing at the leader, and each move costs a stream and a log entry.
    const stays = events.restMs() > 0 || (place.node === this.#assigned && !events.hasWritten());
    const isSatisfied = node === place.node && (node === leader || events.waitedMs() < moveMaxMs);
    const contact = stays || isSatisfied ? undefined : this.#contactOf(node);
    if (contact === undefined || !this.#approach(stream, contact))
      this.#considerLeaderLater(stream);
  }

  /** Moves to a member, or first probes it. Returns whether the move has begun. */
  #approach(stream: NodeStream, member: Contact): boolean {
    const hasFailed = this.#attempts.picker.hasFailed(member) || member.isSuspected;
    if (member.endpoint.node === stream.leader && !hasFailed && stream.place.role !== "detour")
      return this.#moveTo(stream.leader);
    this.#moveOnceHeard(stream, member);
    return false;
  }

  /**
   * The member where writes are fastest. A voter in the caller's region commits after one round
   * trip to a distant leader, which itself would first wait for its quorum.
   */
  #fastest(leader: string, present?: Place): string {
    const { picker } = this.#attempts;
    const near = this.#nearVoters(leader).filter((it) => !it.isUnfit && !it.isLagging);
    if (present && near.some(({ endpoint }) => endpoint.node === present.node)) return present.node;
    // From the leader, a voter that has failed gets another chance once it answers probes.
    const tried = near.filter(
      (it) => present?.node === leader || it.isFit || !picker.hasFailed(it),
    );
    return picker.ranked(tried)[0]?.endpoint.node ?? leader;
  }

  /** The group's voters in the caller's region, if the leader is in another. */
  #nearVoters(leader: string): readonly Contact[] {
    const { pool, region } = this.#options;
    const near = this.#options
      .candidates()
      .filter((it) => it.region === region && it.role === "global-voter");
    if (leader === "" || near.some(({ node }) => node === leader)) return [];
    return near.map((place) => pool.view.contactOf(place));
  }

  /** Leaves a working stream only for a member that answers. Its link may still be cut. */
  #moveOnceHeard(stream: NodeStream, member: Contact): void {
    const { view } = this.#options.pool;
    const { node, cluster } = member.endpoint;
    view.doubt(cluster, member);
    this.#unlisten = view.listen(() => {
      if (this.#isMoving || this.#isClosed) return;
      if (node !== stream.leader && (member.isUnfit || member.isLagging)) {
        this.#unlisten?.();
        this.#considerLeader(stream);
      } else if (member.isFit && node !== stream.place.node) this.#moveTo(node);
    });
  }

  #considerLeaderLater(stream: NodeStream): void {
    if (this.#reconsider.isPending) return;
    this.#reconsider.reset();
    this.#reconsider.later(() => {
      this.#unlisten?.();
      if (!this.#isMoving && !this.#isClosed) this.#considerLeader(stream);
    });
  }

  async #moveAsAsked(stream: NodeStream, node: string): Promise<void> {
    // The member may have joined after the client last fetched the topology.
    if (this.#contactOf(node) === undefined) await this.#options.refreshTopology();
    if (this.#stream !== stream || this.#isMoving || this.#isClosed) return;
    this.#options.events.hasWritten();
    this.#assigned = node;
    this.#moveTo(node);
  }

  /**
   * Starts replacing the stream with one to `node`, unless that node is unknown or has just failed.
   */
  #moveTo(node: string): boolean {
    const { runtime, events } = this.#options;
    const contact = this.#isLeaving ? undefined : this.#contactOf(node);
    if (contact === undefined || this.#attempts.picker.isShunned(contact)) return false;
    this.#preferred = node;
    this.#isMoving = true;
    if (events.isIdle()) this.#exchange();
    else this.#cancelMove = runtime.after(moveMaxMs, () => this.#exchange());
    return true;
  }

  #contactOf(wanted: string | undefined): Contact | undefined {
    const place = wanted && this.#options.candidates().find(({ node }) => node === wanted);
    return place ? this.#options.pool.view.contactOf(place) : undefined;
  }

  #exchange(): void {
    const stream = this.#stream;
    this.#drop();
    if (stream !== undefined) {
      stream.close();
      this.#options.events.onLost(stream, undefined);
    }
    this.attach();
  }

  #onDown(stream: NodeStream, error: MeridianError): void {
    if (this.#stream !== stream) return;
    const { pool, events } = this.#options;
    const wasWelcome = stream.welcome !== undefined;
    this.#drop();
    this.#hasStalled ||= stream.hasStalled && !stream.isSuperseded;
    this.#attempts.failed(stream.place, this.#options.candidates(), error);
    // A short session leaves its node before the probes have found the leader.
    const isEarly = stream.isSuperseded && pool.view.leaderOf(stream.place.cluster) === undefined;
    this.#preferred = isEarly ? stream.leader || undefined : undefined;
    if (error.code !== "MOVED" && error.hint !== "") this.#preferred = error.hint;
    // A leaderless node ignores sessions but serves other streams, so its connection is healthy. In
    // other cases, earlier responses do not show that the next stream will work.
    const isConnectionFine = stream.wasDismissed || stream.pooled.heardAtMs > stream.heardAtMs;
    if (!isConnectionFine && isUnreachable(error)) {
      stream.pooled.heardAtMs = -Infinity;
      if (stream.hasStalled || !wasWelcome) pool.discard(stream.pooled);
    }
    events.onLost(stream, error);
    this.#onFailure(error);
  }

  #onFailure(error: MeridianError): void {
    if (this.#isClosed) return;
    const { runtime, breaker, events } = this.#options;
    this.#failures += 1;
    this.failure = error;
    this.#failedAtMs = runtime.nowMs();
    if (error.code !== "UNAUTHENTICATED") breaker.failed(runtime.nowMs());
    const candidates = this.#options.candidates();
    const { refusals } = this.#attempts;
    const refusal = refusals.verdict(candidates, runtime.nowMs());
    if (this.isUnreachable) void this.#options.refreshTopology();
    if (refusal !== undefined) events.onBarred(refusal);
    else if (this.isUnreachable) events.onUnreachable(error);
    if (this.#attempts.retry.isPending || this.#stream !== undefined) return;
    this.#attempts.retry.later(() => events.isWanted() && this.attach(), error.retryAfterMs);
  }

  #drop(): void {
    this.#stream = undefined;
    this.#isMoving = false;
    this.#cancelMove?.();
    this.#reconsider.cancel();
    this.#unlisten?.();
    this.#cancelMove = undefined;
  }
}

function isUnreachable(error: MeridianError): boolean {
  return error.code === "REGION_UNAVAILABLE" || error.code === "DEADLINE";
}
