import { type Channel, detourAddress, saysNeverSent } from "@meridian/transport";
import { globalCluster, secretAbroad, type Session } from "@meridian/tree";
import {
  type Encodable,
  type IExecuteResponse,
  type IKeptSession,
  type IRequest,
  MeridianError,
} from "@meridian/wire";
import { type Clock, inStep } from "../clock.ts";
import { crash } from "../invariant.ts";
import { addressFor, isGroupMember, type TopologyNode } from "../topology.ts";
import { healthTickMs, isSilence, MemberHealth, silentMs } from "./member-health.ts";
import { viasTo } from "./passage.ts";

/** The dependencies of `OtherClusters`. */
export interface OtherClustersOptions {
  readonly clock: Clock;
  /** Returns the current nodes of the platform. */
  readonly topology: () => readonly TopologyNode[];
  /** The name and the region of this node. */
  readonly node: string;
  readonly region: string;
  /** Returns the shared connection to an address. If undefined, no cluster has members. */
  readonly channelTo: ((address: string) => Channel) | undefined;
  /** Whether a cluster may be reached by way of a region. By default, there are no detours. */
  readonly mayPass?: ((cluster: string, region: string) => boolean) | undefined;
}

/** A member that holds its cluster's tree, or a detour to whichever member its node reaches. */
export interface ClusterMember {
  readonly node: string;
  readonly address: string;
  readonly region: string;
  readonly channel: Channel;
  /** Whether the member has failed its last probe, or its answer is overdue. */
  readonly isSuspected: boolean;
  /** Whether the member answers its probes, and has a leader. */
  readonly isFit: boolean;
  /** Undefined until the member has answered a probe. */
  readonly roundTripMs: number | undefined;
  /** Records that data has arrived from the member. */
  heard(): void;
}

/** Sends a request to one member. `signal` aborts when the attempt is abandoned. */
export type Attempt<T> = (
  member: ClusterMember,
  options: { readonly deadlineMs: number; readonly signal: AbortSignal },
) => Promise<T>;

/** The bounds of a call, and what may be done with its request. */
export interface ClusterCallOptions {
  /** On the clock's monotonic time. */
  readonly deadlineAtMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Whether the request may be sent again although a member may have applied it. */
  readonly isRepeatable: boolean;
  /** Whether the caller need not know if the request was applied, so that UNKNOWN never results. */
  readonly isRead?: boolean;
  /**
   * Whether the call is the node's own work. This node may serve it too, and if it is repeatable,
   * only a delay or a failure starts the probes.
   */
  readonly isOwnWork?: boolean;
  /**
   * Whether the cluster has long been silent. Then only a member that answers its probes is asked,
   * and the call ends once all others are suspected.
   */
  readonly isSilent?: () => boolean;
  /** Whether the call must not take a detour, because it is part of one. */
  readonly isDirect?: boolean;
  /** Whether a follower serves the request by itself, so that the nearest member is the best. */
  readonly isLocal?: boolean;
}

/** How long the members of a cluster are probed after its last use. */
const warmMs = 30_000;
/** Duration after which the node's own work starts the probes. */
const delayedMs = 1_000;
const ownWorkMs = 5_000;

type Known = ClusterMember & { readonly health: MemberHealth; readonly isDetour: boolean };

/**
 * A node's way to other clusters. It prefers a healthy member in its own region, then the leader,
 * then the nearest member. If none is healthy, it tries detours through other regions. It probes
 * the members of a cluster only while the cluster is in use.
 */
export class OtherClusters {
  readonly #options: OtherClustersOptions;
  /** By cluster and address. */
  readonly #health = new Map<string, MemberHealth>();
  /** The clusters in use, each with the time at which its probes stop. */
  readonly #warm = new Map<string, number>();
  /** Like `#warm`, without the calls that this node only passes on: those need no detours. */
  readonly #wanted = new Map<string, number>();
  /** The clusters whose detours are being probed. */
  readonly #cut = new Set<string>();
  /** Since when no member of a cluster has been fit. */
  readonly #unfitAtMs = new Map<string, number>();
  /** The calls that wait for a change of health, or for time to pass. */
  readonly #waiting = new Set<() => void>();
  /** The members of each cluster, as of the latest tick. */
  readonly #members = new Map<
    string,
    { members: readonly Known[]; detours: readonly Known[] | undefined }
  >();
  #stopTicks: (() => void) | undefined;
  #isClosed = false;

  constructor(options: OtherClustersOptions) {
    this.#options = options;
  }

  /** The members of a cluster other than this node, best first. Suspected members come last. */
  membersOf(cluster: string): readonly ClusterMember[] {
    this.#use(cluster);
    return this.#ranked(cluster).filter(({ node }) => node !== this.#options.node);
  }

  /** A way to clusters that the topology does not list yet. The caller closes it. */
  among(nodes: readonly TopologyNode[]): OtherClusters {
    return new OtherClusters({ ...this.#options, topology: () => nodes });
  }

  /** Executes a request with the node's own rights. A write is applied at most once. See `call`. */
  execute(
    cluster: string,
    request: Encodable<IRequest>,
    deadlineMs: number = ownWorkMs,
  ): Promise<IExecuteResponse> {
    const { clock, region } = this.#options;
    const isRead = (request.create ?? request.set ?? request.delete ?? request.multi) === undefined;
    const own = { ...request, region, ownWork: true };
    return this.call(cluster, ({ channel }, bounds) => channel.execute(own, bounds), {
      deadlineAtMs: clock.nowMs() + deadlineMs,
      isRepeatable: isRead,
      isRead,
      isOwnWork: true,
    });
  }

  /**
   * Tries the members of a cluster, each at most once, until one serves the request. A request that
   * is not repeatable goes only to a member that answers its probes.
   * @throws {MeridianError} GLOBAL_UNAVAILABLE or REGION_UNAVAILABLE if nothing was applied;
   * UNKNOWN or DEADLINE if the request may have been applied; or a member's own refusal.
   */
  async call<T>(cluster: string, attempt: Attempt<T>, options: ClusterCallOptions): Promise<T> {
    const { isOwnWork, isRepeatable } = options;
    const tried = new Set(isOwnWork === true ? [] : [this.#options.node]);
    let last: MeridianError | undefined;
    let doubt: MeridianError | undefined;
    if (isOwnWork !== true || !isRepeatable) this.#use(cluster, options.isDirect);
    for (;;) {
      // oxlint-disable-next-line no-await-in-loop -- members are tried one at a time
      const member = await this.#next(cluster, tried, options);
      if (member === undefined) throw doubt ?? unavailable(cluster, this.#options.topology(), last);
      tried.add(member.node);
      try {
        // oxlint-disable-next-line no-await-in-loop -- members are tried one at a time
        return await this.#try(cluster, member, attempt, { ...options, tried });
      } catch (error) {
        last = this.#failureOf(cluster, member, error, options);
        if (isUndone(last) || options.isRead === true) continue;
        doubt = last.code === "REGION_UNAVAILABLE" ? unknown(member, last) : last;
        if (!isRepeatable) throw doubt;
      }
    }
  }

  /** Stops the probes and ends the calls. */
  close(): void {
    this.#isClosed = true;
    this.#warm.clear();
    this.#stopTicks?.();
    this.#wake();
  }

  /**
   * Ranks a member behind the others after a failure, and throws if no other member would do
   * better. A client chooses its own deadline and staleness, so neither counts against the member.
   */
  #failureOf(
    cluster: string,
    { health }: Known,
    error: unknown,
    { signal, isOwnWork, isDirect }: ClusterCallOptions,
  ): MeridianError {
    if (signal?.aborted === true || !(error instanceof MeridianError)) throw error;
    const isLeaderless = ["NOT_LEADER", "GLOBAL_UNAVAILABLE"].includes(error.code);
    const slow = isOwnWork === true ? ["DEADLINE", "STALE", "OVERLOADED"] : [];
    const isFailing = ["REGION_UNAVAILABLE", "UNKNOWN", ...slow].includes(error.code);
    if (isLeaderless) health.demote();
    if (isFailing) health.shun();
    if (isLeaderless || isFailing) this.#use(cluster, isDirect);
    if (!isLeaderless && !isSilence(error)) throw error;
    return error;
  }

  /** Waits for the best member that has not been tried; undefined if there will be none. */
  async #next(
    cluster: string,
    tried: ReadonlySet<string>,
    options: ClusterCallOptions,
  ): Promise<Known | undefined> {
    const { deadlineAtMs, signal, isSilent, isDirect } = options;
    const { clock } = this.#options;
    const sinceMs = clock.nowMs();
    for (let isFirst = true; ; isFirst = false) {
      if (this.#isClosed || signal?.aborted === true || clock.nowMs() >= deadlineAtMs) return;
      const untried = () => this.#ranked(cluster, options).filter(({ node }) => !tried.has(node));
      const best = bestOf(untried(), options);
      if (best !== undefined) return best;
      // A member that has just come back gets its chance before the call is refused.
      if (isFirst) this.#use(cluster, isDirect);
      const left = untried();
      const isDue = (it: Known): boolean =>
        it.health.isNew || (isFirst && isDirect !== true && !isDeadEnd(it));
      for (const member of left.filter(isDue)) this.#probe(member);
      const isAwaited = ({ health }: Known): boolean => {
        const isOverdue = health.isSuspected && clock.nowMs() - sinceMs >= delayedMs;
        return health.isAwaited && !(isOverdue && isSilent?.() === true);
      };
      if (!left.some(isAwaited)) return undefined;
      // oxlint-disable-next-line no-await-in-loop -- each change of health is examined in turn
      await new Promise<void>((resolve) => {
        const stop = this.#watch(() => (stop(), resolve()));
      });
    }
  }

  /** Runs an attempt, and abandons it if its member turns silent or loses its leader. */
  #try<T>(
    cluster: string,
    member: Known,
    attempt: Attempt<T>,
    options: ClusterCallOptions & { readonly tried: ReadonlySet<string> },
  ): Promise<T> {
    const { deadlineAtMs, signal, isRepeatable, tried } = options;
    const { clock } = this.#options;
    const sinceMs = clock.nowMs();
    let outdoneAtMs = Infinity;
    const abandoned = new AbortController();
    const isBetter = (it: Known): boolean => (member.isSuspected ? isReady(it) : it.isFit);
    // A call that cannot move on gives its member time to find the leader and learn its fate.
    const isOutdone = (): boolean => {
      const better = member.health.isUnfit ? this.#ranked(cluster, options).filter(isBetter) : [];
      outdoneAtMs = better.length > 0 ? Math.min(outdoneAtMs, clock.nowMs()) : Infinity;
      const canMove = isRepeatable && better.some(({ node }) => !tried.has(node));
      return canMove || clock.nowMs() >= outdoneAtMs + silentMs;
    };
    return new Promise<T>((resolve, reject) => {
      const abandon = (error: MeridianError): void => {
        end();
        reject(error);
        abandoned.abort(error);
      };
      const cancel = (): void => abandon(new MeridianError("UNKNOWN", "cancelled by the caller"));
      const stop = this.#watch(() => {
        if (clock.nowMs() - sinceMs >= delayedMs) this.#use(cluster, options.isDirect);
        if (clock.nowMs() >= deadlineAtMs) {
          abandon(new MeridianError("DEADLINE", `${member.node} did not respond in time`));
        } else if (this.#isClosed || member.health.isLost || isOutdone()) {
          abandon(unknown(member, undefined));
        }
      });
      const end = (): void => {
        stop();
        signal?.removeEventListener("abort", cancel);
      };
      signal?.addEventListener("abort", cancel);
      const bounds = { deadlineMs: Math.ceil(deadlineAtMs - sinceMs), signal: abandoned.signal };
      const run = async (): Promise<T> => await attempt(member, bounds);
      run().finally(end).then(resolve, reject);
    });
  }

  #ranked(cluster: string, wish: Partial<ClusterCallOptions> = {}): readonly Known[] {
    const all = this.#known(cluster);
    const members = wish.isDirect === true ? all.filter(({ isDetour }) => !isDetour) : all;
    const leader = wish.isLocal === true ? undefined : leaderOf(members);
    const placeOf = ({ node, region, isDetour }: Known): number => {
      if (isDetour) return 4;
      return (region === this.#options.region ? 0 : 2) + Number(node !== leader);
    };
    const distanceMs = ({ roundTripMs }: Known): number => roundTripMs ?? Number.MAX_SAFE_INTEGER;
    return members.toSorted((a, b) => {
      const byHealth = a.health.rank - b.health.rank;
      return byHealth || placeOf(a) - placeOf(b) || distanceMs(a) - distanceMs(b);
    });
  }

  /** The members of a cluster and, while they are cut off, the detours. */
  #known(cluster: string): readonly Known[] {
    const { topology, channelTo, region, mayPass } = this.#options;
    if (channelTo === undefined) return [];
    const known = this.#members.get(cluster) ?? {
      members: this.#list(cluster),
      detours: undefined,
    };
    if (this.#warm.has(cluster) && known.members.length > 0) this.#members.set(cluster, known);
    const { members } = known;
    const isCut = this.#isCut(cluster, members);
    if (!isCut) this.#cut.delete(cluster);
    if (!isCut || mayPass === undefined) return members;
    known.detours ??= viasTo(cluster, region, topology(), (via) => mayPass(cluster, via)).map(
      (via) => {
        const node = `${cluster} by way of ${via.node}`;
        const address = detourAddress(via.address, cluster);
        return this.#member(cluster, { node, region: via.region, address, isDetour: true });
      },
    );
    // The detours were last probed during an earlier cut, and this cut may include them.
    if (!this.#cut.has(cluster)) for (const { health } of known.detours) health.forget();
    this.#cut.add(cluster);
    return [...members, ...known.detours];
  }

  /**
   * Whether all members are silent, or those that answer have had no leader for longer than an
   * election takes. During an election, the probes of all regions' detours would hold it up.
   */
  #isCut(cluster: string, members: readonly Known[]): boolean {
    if (members.length === 0 || !members.every(({ health }) => health.isUnfit)) {
      this.#unfitAtMs.delete(cluster);
      return false;
    }
    const nowMs = this.#options.clock.nowMs();
    const sinceMs = this.#unfitAtMs.get(cluster) ?? nowMs;
    this.#unfitAtMs.set(cluster, sinceMs);
    if (nowMs >= (this.#wanted.get(cluster) ?? -Infinity)) return false;
    return nowMs - sinceMs >= silentMs || members.every(({ health }) => health.isSuspected);
  }

  #list(cluster: string): readonly Known[] {
    const { topology, region: from } = this.#options;
    return topology()
      .filter((it) => it.cluster === cluster && it.role !== "witness" && it.role !== "edge")
      .map((it) => {
        const { node, region } = it;
        return this.#member(cluster, {
          node,
          region,
          address: addressFor(it, from),
          isDetour: false,
        });
      });
  }

  #member(cluster: string, place: Pick<Known, "node" | "region" | "address" | "isDetour">): Known {
    const { clock, channelTo } = this.#options;
    const key = `${cluster} ${place.address}`;
    const health = this.#health.get(key) ?? new MemberHealth(clock);
    this.#health.set(key, health);
    return {
      ...place,
      health,
      heard: () => health.heard(),
      get channel() {
        return channelTo?.(place.address) ?? crash("only a node with channels knows members");
      },
      get isSuspected() {
        return health.isSuspected;
      },
      get isFit() {
        return health.isAnswering && !health.isUnfit;
      },
      get roundTripMs() {
        return health.roundTripMs;
      },
    };
  }

  #use(cluster: string, isDirect = false): void {
    if (this.#isClosed) return;
    const wasWarm = this.#warm.has(cluster);
    const untilMs = this.#options.clock.nowMs() + warmMs;
    this.#warm.set(cluster, untilMs);
    if (!isDirect) this.#wanted.set(cluster, untilMs);
    if (wasWarm) return;
    this.#startTicks();
    for (const [key, health] of this.#health) if (key.startsWith(`${cluster} `)) health.forget();
    for (const member of this.#known(cluster)) this.#probe(member);
  }

  #probe(member: Known): void {
    const wasAnswering = member.health.isAnswering;
    member.health.probe(member.channel, () => {
      if (!wasAnswering || !member.health.isAnswering) this.#wake();
    });
  }

  /** Calls `look` on every tick and every change of health, until the result is called. */
  #watch(look: () => void): () => void {
    this.#waiting.add(look);
    this.#startTicks();
    return () => void this.#waiting.delete(look);
  }

  #wake(): void {
    for (const look of this.#waiting) look();
  }

  #startTicks(): void {
    this.#stopTicks ??= inStep(this.#options.clock, healthTickMs, () => this.#tick());
  }

  #tick(): void {
    this.#members.clear();
    for (const [cluster, untilMs] of this.#warm) {
      if (this.#options.clock.nowMs() >= untilMs) {
        this.#warm.delete(cluster);
        continue;
      }
      let oldest: Known | undefined;
      for (const member of this.#known(cluster)) {
        member.health.tick();
        if (!isDeadEnd(member)) this.#probe(member);
        else if (member.health.idleSinceMs < (oldest?.health.idleSinceMs ?? Infinity))
          oldest = member;
      }
      if (oldest !== undefined) this.#probe(oldest);
    }
    this.#wake();
    if (this.#warm.size > 0 || this.#waiting.size > 0) return;
    this.#stopTicks?.();
    this.#stopTicks = undefined;
  }
}

/** Whether a member can take a request. A detour that ends at no leader only adds a hop. */
function isReady({ isDetour, isFit, health }: Known): boolean {
  return isDetour ? isFit : health.isAnswering;
}

/**
 * Whether a detour has led to no leader. Such detours take turns, one probe a tick. When a region
 * is lost, every other region has dead ends through all the rest, and each probe busies two nodes.
 */
function isDeadEnd({ isDetour, health }: Known): boolean {
  return isDetour && health.isUnfit;
}

/** The member that says it leads or, until that one has answered, the one that another names. */
function leaderOf(members: readonly Known[]): string | undefined {
  const naming = members.filter(({ isFit }) => isFit);
  return (naming.find(({ node, health }) => health.leader === node) ?? naming[0])?.health.leader;
}

/** The member to ask now; undefined if a probe must end first. */
function bestOf(
  ranked: readonly Known[],
  { isRepeatable, isOwnWork = false, isSilent }: ClusterCallOptions,
): Known | undefined {
  const [first] = ranked;
  // The nearest member answers first, but its answer names a leader that is about to.
  const isLeaderDue = first?.health.isNew === true && first.node === leaderOf(ranked);
  if (isLeaderDue && first.health.isAwaited && !first.isSuspected) return undefined;
  return ranked.find((member) => {
    if (isReady(member)) return true;
    // Until the distances are known, the first answer to a probe shows the nearest member.
    const isPlaced = !member.isDetour && (isOwnWork || member.roundTripMs !== undefined);
    return isRepeatable && isPlaced && !member.isSuspected && isSilent?.() !== true;
  });
}

/** Names the copy of a session in another cluster. */
export function keptAbroad(session: Session): Encodable<IKeptSession> {
  return { sessionId: session.id, secret: secretAbroad(session), timeoutMs: session.timeoutMs };
}

/** Whether an attempt had no effect, and another member may serve it. */
function isUndone(error: MeridianError): boolean {
  if (error.code === "REGION_UNAVAILABLE") return saysNeverSent(error.description);
  return error.code === "NOT_LEADER" || error.code === "GLOBAL_UNAVAILABLE";
}

function unavailable(
  cluster: string,
  nodes: readonly TopologyNode[],
  cause: MeridianError | undefined,
): MeridianError {
  const isGroup = nodes.some((node) => node.cluster === cluster && isGroupMember(node));
  const code = isGroup || cluster === globalCluster ? "GLOBAL_UNAVAILABLE" : "REGION_UNAVAILABLE";
  const why = cause?.description ?? "none responds";
  const options = { cause, retryAfterMs: cause?.retryAfterMs ?? 0 };
  return new MeridianError(code, `no member of ${cluster} can serve the request: ${why}`, options);
}

function unknown({ node }: ClusterMember, cause: MeridianError | undefined): MeridianError {
  const message = `${node} stopped responding or lost its leader, and may have applied the request`;
  return new MeridianError("UNKNOWN", message, { cause });
}
