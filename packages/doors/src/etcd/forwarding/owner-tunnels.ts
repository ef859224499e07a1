import { setMaxListeners } from "node:events";
import type { Attempt, ClusterMember, ClusterView } from "@meridian/serving";
import type { Retry } from "@meridian/transport";
import {
  type Encodable,
  type IRelayOpening,
  type IWriteTicket,
  MeridianError,
} from "@meridian/wire";
import { EtcdError, errorOfRefusal, moved, refusal, StatusCode } from "../protocol/status.ts";
import type { EtcdNode, EtcdSettings } from "../service.ts";
import { CallTunnel, type TunnelShare, type Wire } from "./call-tunnel.ts";

/** The kinds of traffic that must not wait for each other. Each has its own connection. */
export type Lane = "renewals" | "calls" | "values" | "watches";

/** How a door reaches the group that owns its store. */
export interface OwnerOptions extends Pick<EtcdNode, "clock">, EtcdSettings {
  readonly node: Pick<ClusterView, "place" | "others" | "ageMs" | "tree">;
  /** The address at which clients reach the door. */
  readonly url: string;
  /** Returns the group that serves the store. */
  readonly group: () => string;
  readonly connectionTo: (address: string, lane: string) => Wire;
  /** Called when no member takes calls. Not called again until a member has taken one. */
  readonly onFailure?: ((reason: Error) => void) | undefined;
}

/** How one call may be sent. */
export interface Delivery {
  readonly lane: Lane;
  /** Whether the call may be sent again although a member may have served it. */
  readonly isRepeatable: boolean;
  /** Whether the nearest member serves it as well as the leader. */
  readonly isLocal?: boolean;
  /** See `ClusterCallOptions`. */
  readonly takesTicket?: boolean;
  readonly isStream?: boolean;
  /** Whether a unary call may wait at its member for long, as the waiter for a lock does. */
  readonly isLasting?: boolean;
  /** The caller's deadline, on the clock's monotonic time. By default, there is none. */
  readonly deadlineAtMs?: number | undefined;
  /** Returns a tunnel to the region's mirror, which is tried first. See `MirrorMember.tunnelOf`. */
  readonly mirror?: ((isAlone: boolean) => CallTunnel | undefined) | undefined;
  /** Whether the client wants an error instead of waiting out a long election. */
  readonly requiresLeader: boolean;
  readonly signal: AbortSignal;
}

/** One attempt at a call. `member` is undefined at a mirror. */
type Use<T> = (
  tunnel: CallTunnel,
  signal: AbortSignal,
  ticket?: IWriteTicket,
  member?: Pick<ClusterMember, "attend">,
) => Promise<T>;

/** How long calls that require a leader go on waiting for one. A change of leader takes less. */
export const leaderlessMs = 3_000;
/** How long other calls wait. This is the timeout of etcd's own requests. */
const patienceMs = 7_000;
/** A stream or lasting call that a member keeps for this long was served, and not turned away. */
const servedMs = 1_000;

/** A door's tunnels to the members of its store's group. The node chooses the member. */
export class OwnerTunnels {
  #options: OwnerOptions;
  readonly #share: TunnelShare;
  readonly #tunnels = new Map<string, CallTunnel>();
  /** The first and the latest time at which no member took a call, since one last did. */
  #outage: { readonly sinceMs: number; atMs: number; isTold: boolean } | undefined;
  /** Whether no member has taken a tunnel since the last round over all of them failed. */
  #isAlone = false;
  readonly #closed = new AbortController();

  constructor(options: OwnerOptions, share: TunnelShare) {
    this.#options = options;
    this.#share = share;
    setMaxListeners(0, this.#closed.signal);
  }

  /**
   * Runs `use` on a tunnel to the best member, and again while it rejects in a way that permits
   * that; see `CallSink.onEnd`. Its signal aborts when the attempt is abandoned.
   * @throws {EtcdError}
   */
  async run<T>(delivery: Delivery, use: Use<T>): Promise<T> {
    const { node, group, clock } = this.#options;
    const { lane, isRepeatable, signal, deadlineAtMs = Infinity } = delivery;
    const bounds = { ...delivery, deadlineAtMs };
    const isLasting = delivery.isStream === true || delivery.isLasting === true;
    let reason: Error | undefined;
    let retry: Retry | undefined;
    let sinceMs = clock.nowMs();
    const serve = async (...given: Parameters<typeof use>): Promise<T> => {
      const beganAtMs = clock.nowMs();
      try {
        return await use(...given);
      } finally {
        // A call that was served for a while begins its wait anew.
        if (clock.nowMs() - beganAtMs > (isLasting ? servedMs : patienceMs)) {
          sinceMs = clock.nowMs();
          retry = undefined;
          if (isLasting) this.#outage = undefined;
        }
      }
    };
    const attempt: Attempt<T> = async (member, limits) => {
      const tunnel = this.#tunnelTo(member, lane);
      await tunnel.accepted.catch((error: Error) => Promise.reject(passedBy((reason = error))));
      if (tunnel.isOver || limits.signal.aborted) throw passedBy(new Error("the tunnel has ended"));
      this.#refuseWhenOver(delivery);
      const answer = await serve(tunnel, limits.signal, limits.ticket, member);
      if (delivery.isLocal !== true) this.#outage = undefined;
      return answer;
    };
    for (;;) {
      this.#refuseWhenOver(delivery);
      this.#refuseAtHome();
      const mirror = delivery.mirror?.(this.#isAlone);
      // oxlint-disable-next-line no-await-in-loop -- as below
      const served = mirror && (await serve(mirror, signal).then((value) => ({ value }), passOn));
      if (served !== undefined) return served.value;
      try {
        // oxlint-disable-next-line no-await-in-loop -- each round follows the failure of the last
        return await node.others.call(group(), attempt, bounds);
      } catch (error) {
        if (!(error instanceof MeridianError)) throw error;
        this.#refuseWhenOver(delivery);
        if (!isRepeatable) refuseInDoubt(error);
        this.#refuseAtHome();
        if (!this.#isAlone) void this.announce([], true);
        // oxlint-disable-next-line no-await-in-loop -- as above
        await (retry ??= node.others.view.retry()).wait();
        this.#refuseWhenLate(delivery, sinceMs, reason ?? error);
      }
    }
  }

  /**
   * Tells a member of this door, and of the doors that have left, so that it lists the former. It
   * tries until a member answers; meanwhile the door is alone, or with `isAlone` from the start.
   */
  async announce(departed: readonly string[], isAlone: boolean = false): Promise<void> {
    const { node, group } = this.#options;
    const retry = node.others.view.retry();
    const { signal } = this.#closed;
    const attempt = async (member: ClusterMember): Promise<void> => {
      const tunnel = this.#open(member, "calls", { departed });
      await tunnel.accepted.catch((error: Error) => Promise.reject(passedBy(error)));
      tunnel.close();
    };
    const bounds = { deadlineAtMs: Infinity, isRepeatable: true, signal };
    const again = () => ((this.#isAlone = true), retry.wait().then(() => false));
    this.#isAlone ||= isAlone;
    // oxlint-disable-next-line no-await-in-loop -- retries until it succeeds; calls report failures
    while (
      !signal.aborted &&
      (await node.others.call(group(), attempt, bounds).catch(again)) === false
    );
    this.#isAlone = false;
  }

  /** Gives the door another URL in the member list. */
  advertise(url: string): void {
    this.#options = { ...this.#options, url };
    void this.announce([]);
  }

  close(): void {
    this.#closed.abort();
    for (const tunnel of this.#tunnels.values()) tunnel.close();
  }

  /** @throws {EtcdError} once the door has closed, the caller has left, or its deadline passed. */
  #refuseWhenOver({ signal, deadlineAtMs }: Delivery): void {
    if (this.#closed.signal.aborted || signal.aborted) throw refusal("stopped");
    if (deadlineAtMs === undefined) return;
    if (this.#options.clock.nowMs() >= deadlineAtMs) throw refusal("timeout");
  }

  /** @throws {EtcdError} once the store has moved to the door's own cluster. */
  #refuseAtHome(): void {
    if (this.#options.group() === this.#options.node.place.cluster) throw moved();
  }

  /** @throws {EtcdError} if a call that has waited since `sinceMs` must not wait any longer. */
  #refuseWhenLate({ requiresLeader, isStream }: Delivery, sinceMs: number, reason: Error): void {
    const { clock, onFailure } = this.#options;
    const nowMs = clock.nowMs();
    const isGoingOn = this.#outage !== undefined && nowMs - this.#outage.atMs < leaderlessMs;
    const outage = isGoingOn ? this.#outage : undefined;
    this.#outage = { sinceMs: nowMs, isTold: false, ...outage, atMs: nowMs };
    const isLong = nowMs - this.#outage.sinceMs >= leaderlessMs;
    if (isLong && !this.#outage.isTold) onFailure?.(reason);
    this.#outage.isTold ||= isLong;
    const isLeaderless = isLong || this.#isLongWithoutLeader();
    // On `no leader`, etcd's Go client abandons a watch. A new home that is slow to take its store
    // over turns streams away although it has a leader.
    const isLed = isStream === true && this.#hasLeader();
    const isUrgent = requiresLeader && !isLed;
    if (isUrgent ? !isLeaderless : nowMs - sinceMs < patienceMs) return;
    if (isUrgent || isStream !== true) throw refusal("noLeader");
    throw new EtcdError(StatusCode.UNAVAILABLE, "meridian: no voter accepts the stream: try again");
  }

  #hasLeader(): boolean {
    const { node, group } = this.#options;
    return node.others.membersOf(group()).some(({ isFit }) => isFit);
  }

  /**
   * A mirror's age tells for how long no leader has been heard of, unless it still follows a
   * deposed one. Only regions always have a mirror.
   */
  #isLongWithoutLeader(): boolean {
    const { node, group } = this.#options;
    return node.place.tier !== "global" && node.ageMs(group()) > leaderlessMs && !this.#hasLeader();
  }

  #tunnelTo(member: ClusterMember, lane: Lane): CallTunnel {
    const key = `${lane} ${member.address}`;
    const known = this.#tunnels.get(key);
    known?.retireIfStale();
    if (known?.isOver === false) return known;
    const tunnel = this.#open(member, lane, {});
    this.#tunnels.set(key, tunnel);
    return tunnel;
  }

  #open(member: ClusterMember, lane: Lane, more: Encodable<IRelayOpening>): CallTunnel {
    const { root, storeId, progressMs, url, node, connectionTo } = this.#options;
    if (this.#closed.signal.aborted) throw refusal("stopped");
    const { node: name, region } = node.place;
    const opening = { ...more, root, storeId, progressMs, url, node: name, region };
    return new CallTunnel(
      connectionTo(member.address, lane),
      member,
      opening,
      this.#share,
      this.#options.clock,
    );
  }
}

/** @throws {EtcdError} if a member may have served the call. */
function refuseInDoubt({ code }: MeridianError): void {
  if (code === "DEADLINE") throw refusal("timeout");
  if (code === "UNKNOWN") throw refusal("leaderFailed");
}

/** Leaves to the members whatever the mirror has refused. */
function passOn(error: unknown): undefined {
  if (!(error instanceof EtcdError || error instanceof MeridianError)) throw error;
}

/** The error for a member that took no tunnel. Another may, unless residency is the reason. */
function passedBy(error: Error): Error {
  if (error instanceof MeridianError && error.code === "RESIDENCY_DENIED")
    return errorOfRefusal({ code: error.code, message: error.description, hint: error.hint });
  return new MeridianError("NOT_LEADER", error.message);
}
