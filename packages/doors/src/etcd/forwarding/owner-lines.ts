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
import { CallLine, type LineShare, type Wire } from "./call-line.ts";

/** The kinds of traffic that must not wait for each other. Each has its own connection. */
export type Lane = "renewals" | "calls" | "values" | "watches";

/** How a door reaches the group that owns its store. */
export interface OwnerOptions extends Pick<EtcdNode, "clock">, EtcdSettings {
  readonly node: Pick<ClusterView, "place" | "others" | "ageMs" | "tree">;
  /** The address at which clients reach the door. */
  readonly url: string;
  /** Returns the group that serves the store. */
  readonly group: () => string;
  readonly lineTo: (address: string, lane: string) => Wire;
  /** Called when no member takes calls. Not called again until a member has taken one. */
  readonly onFailure?: ((reason: Error) => void) | undefined;
}

/** How one call may be sent. */
export interface Errand {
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
  /** Returns a line to the region's mirror, which is tried first. See `MirrorMember.lineOf`. */
  readonly mirror?: ((isAlone: boolean) => CallLine | undefined) | undefined;
  /** Whether the client wants an error instead of waiting out a long election. */
  readonly requiresLeader: boolean;
  readonly signal: AbortSignal;
}

/** One attempt at a call. `member` is undefined at a mirror. */
type Use<T> = (
  line: CallLine,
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

/** A door's lines to the members of its store's group. The node chooses the member. */
export class OwnerLines {
  #options: OwnerOptions;
  readonly #share: LineShare;
  readonly #lines = new Map<string, CallLine>();
  /** The first and the latest time at which no member took a call, since one last did. */
  #outage: { readonly sinceMs: number; atMs: number; isTold: boolean } | undefined;
  /** Whether no member has taken a line since the last round over all of them failed. */
  #isAlone = false;
  readonly #closed = new AbortController();

  constructor(options: OwnerOptions, share: LineShare) {
    this.#options = options;
    this.#share = share;
    setMaxListeners(0, this.#closed.signal);
  }

  /**
   * Runs `use` on a line to the best member, and again while it rejects in a way that permits
   * that; see `CallSink.onEnd`. Its signal aborts when the attempt is abandoned.
   * @throws {EtcdError}
   */
  async run<T>(errand: Errand, use: Use<T>): Promise<T> {
    const { node, group, clock } = this.#options;
    const { lane, isRepeatable, signal, deadlineAtMs = Infinity } = errand;
    const bounds = { ...errand, deadlineAtMs };
    const isLasting = errand.isStream === true || errand.isLasting === true;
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
      const line = this.#lineTo(member, lane);
      await line.accepted.catch((error: Error) => Promise.reject(passedBy((reason = error))));
      if (line.isOver || limits.signal.aborted) throw passedBy(new Error("the line has ended"));
      this.#refuseWhenOver(errand);
      const answer = await serve(line, limits.signal, limits.ticket, member);
      if (errand.isLocal !== true) this.#outage = undefined;
      return answer;
    };
    for (;;) {
      this.#refuseWhenOver(errand);
      this.#refuseAtHome();
      const mirror = errand.mirror?.(this.#isAlone);
      // oxlint-disable-next-line no-await-in-loop -- as below
      const served = mirror && (await serve(mirror, signal).then((value) => ({ value }), passOn));
      if (served !== undefined) return served.value;
      try {
        // oxlint-disable-next-line no-await-in-loop -- each round follows the failure of the last
        return await node.others.call(group(), attempt, bounds);
      } catch (error) {
        if (!(error instanceof MeridianError)) throw error;
        this.#refuseWhenOver(errand);
        if (!isRepeatable) refuseInDoubt(error);
        this.#refuseAtHome();
        if (!this.#isAlone) void this.announce([], true);
        // oxlint-disable-next-line no-await-in-loop -- as above
        await (retry ??= node.others.view.retry()).wait();
        this.#refuseWhenLate(errand, sinceMs, reason ?? error);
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
      const line = this.#open(member, "calls", { departed });
      await line.accepted.catch((error: Error) => Promise.reject(passedBy(error)));
      line.close();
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
    for (const line of this.#lines.values()) line.close();
  }

  /** @throws {EtcdError} once the door has closed, the caller has left, or its deadline passed. */
  #refuseWhenOver({ signal, deadlineAtMs }: Errand): void {
    if (this.#closed.signal.aborted || signal.aborted) throw refusal("stopped");
    if (deadlineAtMs === undefined) return;
    if (this.#options.clock.nowMs() >= deadlineAtMs) throw refusal("timeout");
  }

  /** @throws {EtcdError} once the store has moved to the door's own cluster. */
  #refuseAtHome(): void {
    if (this.#options.group() === this.#options.node.place.cluster) throw moved();
  }

  /** @throws {EtcdError} if a call that has waited since `sinceMs` must not wait any longer. */
  #refuseWhenLate({ requiresLeader, isStream }: Errand, sinceMs: number, reason: Error): void {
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

  #lineTo(member: ClusterMember, lane: Lane): CallLine {
    const key = `${lane} ${member.address}`;
    const known = this.#lines.get(key);
    known?.retireIfStale();
    if (known?.isOver === false) return known;
    const line = this.#open(member, lane, {});
    this.#lines.set(key, line);
    return line;
  }

  #open(member: ClusterMember, lane: Lane, more: Encodable<IRelayOpening>): CallLine {
    const { root, storeId, progressMs, url, node, lineTo } = this.#options;
    if (this.#closed.signal.aborted) throw refusal("stopped");
    const { node: name, region } = node.place;
    const opening = { ...more, root, storeId, progressMs, url, node: name, region };
    return new CallLine(
      lineTo(member.address, lane),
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

/** The error for a member that took no line. Another may, unless residency is the reason. */
function passedBy(error: Error): Error {
  if (error instanceof MeridianError && error.code === "RESIDENCY_DENIED")
    return errorOfRefusal({ code: error.code, message: error.description });
  return new MeridianError("NOT_LEADER", error.message);
}
