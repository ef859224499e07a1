import { type IHello, type IStatusResponse, type IWelcome, MeridianError } from "@meridian/wire";
import { DeadlineTimer } from "../connection/deadline-timer.ts";
import type { NodeStream } from "../connection/node-stream.ts";
import type { PipelineContext, SessionState } from "../connection/pipeline-context.ts";
import { type Moves, MoveWatch, statusMs } from "./move-watch.ts";
import { ClusterSession } from "./session.ts";

/** Maximum interval between the pings of a client that is not idle. */
const pingMaxMs = 2_000;

/** What a keeper tells its pipeline. */
interface LeaseEvents {
  readonly onLapsed: (reason: MeridianError) => void;
  readonly onLasting: () => void;
}

/**
 * Maintains the session of a pipeline. It opens the session with the first hello and tracks its
 * lease on the client's own clock. When a session ends, it determines whether a new one may replace
 * it silently, or whether the caller must be notified.
 */
export class SessionKeeper {
  /** Fires when the lease may have run out. */
  readonly alarm: DeadlineTimer;
  /**
   * Whether the alarm is due and has not judged the lease yet. Nothing is sent meanwhile: after a
   * freeze, a write would be lost with the old session, and its outcome unknown.
   */
  isInDoubt = false;
  readonly #context: PipelineContext;
  readonly #cluster: string;
  readonly #onLapsed: (reason: MeridianError) => void;
  readonly #onLasting: () => void;
  #current: ClusterSession;
  #stream: NodeStream | undefined;
  #isExpired = false;
  #isClosed = false;
  #isDetached = false;
  /**
   * Whether the session replaces another one. The caller is notified once the cluster has created
   * it.
   */
  #isRenewal = false;
  /** Cluster incarnation in which the session was last known to exist, or 0 if none yet. */
  #incarnation = 0;
  /**
   * During a zone move, verifies that this cluster is recent enough to know whether the move has
   * completed.
   */
  #watch: MoveWatch | undefined;
  /** A zone table version that the node has announced and the client lacks, or 0. */
  #awaitedZones = 0;

  /**
   * `onLapsed` is called when the lease runs out, or when the cluster has lost part of the
   * session's work. The callback must then call `expire` or `replace`. `onLasting` is called
   * when a doubt ends otherwise. `moved` is a session from another cluster that continues here.
   */
  constructor(
    context: PipelineContext,
    cluster: string,
    { onLapsed, onLasting }: LeaseEvents,
    moved?: ClusterSession,
  ) {
    this.#context = context;
    this.#cluster = cluster;
    this.#onLapsed = onLapsed;
    this.#onLasting = onLasting;
    this.alarm = new DeadlineTimer(context.runtime, () => this.#onAlarm());
    this.#current = this.#newLedger(moved);
  }

  /** The current session. */
  get current(): ClusterSession {
    return this.#current;
  }

  /** The current session, with its lease brought up to date. */
  get confirmed(): ClusterSession {
    if (this.#stream !== undefined) this.#confirm(this.#stream);
    return this.#current;
  }

  /** Whether the session has ended and is waiting for `renew`. */
  get isExpired(): boolean {
    return this.#isExpired;
  }

  /** Whether the cluster has the session, or may have it and its first ephemeral node by now. */
  get mayExist(): boolean {
    return !this.#isExpired && (this.#current.isOpen || this.#current.ownsEphemerals);
  }

  /** Whether the cluster has never accepted the session, and cannot have timed it out yet. */
  get isStranger(): boolean {
    return this.#incarnation === 0 && this.#context.runtime.nowMs() < this.leaseEndsAtMs;
  }

  /** Whether a new session may replace this one silently, because it has no ephemeral nodes. */
  get isReplaceable(): boolean {
    const { ownsEphemerals, owned, holds, isCreating } = this.#current;
    return !ownsEphemerals || (owned.paths?.size === 0 && holds.isEmpty && !isCreating);
  }

  /**
   * Time on the runtime clock until which the session is guaranteed to be alive. A lease also
   * elapses while the machine is suspended, so it may end before a server reports the expiry.
   */
  get leaseEndsAtMs(): number {
    if (this.#isExpired) return -Infinity;
    const endsAtMs = this.#expiresAtMs;
    return endsAtMs - this.#context.suspensions.sinceMs(this.#current.leaseFromMs);
  }

  /**
   * Time on the runtime clock at which the client declares the session expired, unless it is
   * confirmed first.
   */
  get #expiresAtMs(): number {
    return this.confirmed.expiresAtMs;
  }

  /** Watches the moves of the session's ephemeral nodes, or stops; see `MoveWatch`. */
  watchMove(moves: Moves | undefined): void {
    if (moves !== undefined && this.#watch !== undefined) {
      this.#watch.moves = moves;
      return;
    }
    this.#watch?.stop();
    const status = (): Promise<IStatusResponse> | undefined => {
      return this.#stream?.pooled.channel.status({ deadlineMs: statusMs });
    };
    this.#watch = moves && new MoveWatch(this.#context, moves, status);
  }

  /**
   * Records that the node has announced a zone table version. Until the client has fetched that
   * version, the node's responses do not extend the lease: the ephemeral nodes may have moved to a
   * home that receives no heartbeats.
   */
  onZonesTold(version: number): void {
    if (this.#stream !== undefined) this.#confirm(this.#stream);
    this.#awaitedZones = version > this.#context.zonesVersion() ? version : 0;
  }

  /**
   * Called once the client has read the zone table and has resumed its sessions at the new homes of
   * their ephemeral nodes.
   */
  onZonesFollowed(): void {
    if (this.#context.zonesVersion() >= this.#awaitedZones) this.#awaitedZones = 0;
  }

  /** Whether the node has announced a later zone table than the client has. */
  get awaitsZones(): boolean {
    return this.#awaitedZones > this.#context.zonesVersion();
  }

  #confirm({ confirmedAtMs, renewedAtMs }: NodeStream): void {
    if (this.#awaitedZones > 0 && this.#current.ownsEphemerals) return;
    const heardAtMs = Math.max(confirmedAtMs, renewedAtMs);
    this.#current.confirmed(Math.min(heardAtMs, this.#watch?.vouchedAtMs ?? Infinity));
  }

  /** Interval between pings. */
  get pingIntervalMs(): number {
    return Math.min(this.#current.timeoutMs / 3, pingMaxMs);
  }

  /** Returns the hello for the next stream. */
  hello(): IHello {
    const hello = this.#current.hello(this.#context.runtime.nowMs());
    this.alarm.setNoLaterThan(this.#current.expiresAtMs);
    return hello;
  }

  /** Called when a node has accepted the session. */
  onWelcome(stream: NodeStream, welcome: IWelcome): void {
    const wasOpen = this.#current.isOpen;
    const isKnown = wasOpen && this.#incarnation !== 0;
    const isElsewhere = isKnown && welcome.incarnation !== this.#incarnation;
    this.#incarnation = welcome.incarnation;
    if (isElsewhere && !this.isReplaceable) {
      // A forced promotion discarded acknowledged history, possibly including this session's
      // ephemeral nodes. Otherwise the session would survive while other clients hold its locks.
      this.#onLapsed(sessionExpired(this.#cluster, "its cluster started a new incarnation"));
      return;
    }
    this.#stream = stream;
    this.#current.welcomed(welcome);
    stream.pingIntervalMs = this.pingIntervalMs;
    this.alarm.setNoLaterThan(this.#expiresAtMs);
    if (!wasOpen && this.#isRenewal) this.#tell("renewed");
    this.#isRenewal = false;
    if (!wasOpen) this.#tell("opened");
    else if (this.#isDetached) this.#tell("attached");
    this.#isDetached = false;
  }

  /**
   * Called when the session's stream has ended. A deliberate replacement is not reported to the
   * caller.
   */
  onLost(stream: NodeStream, isOnPurpose: boolean): void {
    this.#confirm(stream);
    if (this.#stream === undefined) return;
    this.#stream = undefined;
    if (!this.#current.isOpen || this.#isExpired || isOnPurpose) return;
    this.#isDetached = true;
    this.#tell("detached");
  }

  /** Marks the session as expired. A new one starts only when `renew` is called. */
  expire(isReported: boolean): void {
    this.watchMove(undefined);
    this.#isExpired = true;
    this.alarm.clear();
    if (isReported) this.#tell("expired");
  }

  /** Replaces an ended session with a new one immediately. */
  replace(isReported: boolean): void {
    if (isReported && this.#current.isOpen) this.#tell("expired");
    this.#start();
  }

  /** Starts a new session after `expire`. */
  renew(): void {
    if (!this.#isExpired) return;
    this.#start();
  }

  /** Closes the keeper. With `isLeft`, the session is not ended but continues elsewhere. */
  close({ isLeft }: { readonly isLeft: boolean }): void {
    this.watchMove(undefined);
    this.#isClosed = true;
    this.alarm.clear();
    if (!isLeft) this.#tell("closed");
  }

  #start(): void {
    this.alarm.clear();
    this.isInDoubt = false;
    this.#isRenewal ||= this.#current.isOpen;
    this.#isExpired = false;
    this.#isDetached = false;
    this.#stream = undefined;
    this.#current = this.#newLedger();
  }

  #newLedger(moved?: ClusterSession): ClusterSession {
    const { runtime, region, limits } = this.#context;
    return new ClusterSession(runtime, region, limits.sessionTimeoutMs, moved);
  }

  #onAlarm(): void {
    const { runtime } = this.#context;
    this.isInDoubt = true;
    // After a process pause, responses that extend the lease may still be unread.
    runtime.defer(() =>
      runtime.defer(() => {
        this.isInDoubt = false;
        if (this.#isExpired || this.#isClosed) return;
        const endsAtMs = this.#expiresAtMs;
        if (runtime.nowMs() >= endsAtMs)
          return this.#onLapsed(sessionExpired(this.#cluster, "no server confirmed it in time"));
        this.alarm.setNoLaterThan(endsAtMs);
        this.#onLasting();
      }),
    );
  }

  #tell(state: SessionState): void {
    this.#context.onSession(this.#cluster, state, this.#current.id);
  }
}

/** The error for all operations on an expired session. */
export function sessionExpired(cluster: string, why: string): MeridianError {
  return new MeridianError(
    "SESSION_EXPIRED",
    `the session with ${cluster} has expired (${why}); ` +
      "its ephemeral znodes and locks are gone; release them, or call renew()",
  );
}

const noSecret = new Uint8Array(0);

/** The hello for a sessionless stream. */
export function sessionlessHello(region: string): IHello {
  const session = { sessionId: 0, secret: noSecret, timeoutMs: 0, create: false, attachment: 0 };
  const flags = { awaitsAttachment: false, takesOver: false, knowsGroups: true };
  const door = { visitor: undefined, store: "", storeId: "", doorRoot: "" };
  return { ...session, ...flags, ...door, region, cluster: "" };
}
