import {
  type Channel,
  type Contact,
  crash,
  isSuperseded,
  isSilence,
  Liveness,
  Picker,
  silentMs,
  Watchdog,
  type WatchdogOptions,
  type Endpoint,
} from "@meridian/transport";
import { globalCluster, secretAbroad, type Session } from "@meridian/tree";
import {
  detourAddress,
  type Encodable,
  type IExecuteResponse,
  type IKeptSession,
  type IRequest,
  type IWriteTicket,
  MeridianError,
} from "@meridian/wire";
import type { Clock } from "../clock.ts";
import { addressFor, isGroupMember, type TopologyNode } from "../topology.ts";
import { AbandonedWrites } from "./abandoned-writes.ts";
import { viasTo } from "./passage.ts";
import { ticketFor, wasApplied } from "./write-tickets.ts";

/** The dependencies of `OtherClusters`. */
export interface OtherClustersOptions {
  readonly clock: Clock;
  readonly random: () => number;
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
  readonly cluster: string;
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
  /** Watches a stream to the member. */
  attend(options: WatchdogOptions): Watchdog;
  /**
   * Probes the member until the returned function is called. Calls `leave` when another way is
   * better, or when no election explains that this one is unfit.
   */
  whenUnfit(leave: (hasSpare: boolean) => void): () => void;
}

/** Sends a request to one member. `signal` aborts when the attempt is abandoned. */
export type Attempt<T> = (
  member: ClusterMember,
  options: {
    readonly deadlineMs: number;
    readonly signal: AbortSignal;
    /** To be sent with the request; see `takesTicket`. */
    readonly ticket?: IWriteTicket | undefined;
  },
) => Promise<T>;

/** The bounds of a call, and what may be done with its request. */
export interface ClusterCallOptions {
  /** On the clock's monotonic time. */
  readonly deadlineAtMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Whether the request may be sent again although a member may have applied it. */
  readonly isRepeatable: boolean;
  /**
   * Whether the request is one write that is not repeatable, and its attempts pass their ticket on.
   * If its member is lost, another then tells what became of it, and a lost write is sent again.
   */
  readonly takesTicket?: boolean;
  /** Whether the caller can go on after UNKNOWN, so that it need not wait for a deposed leader. */
  readonly hasFallback?: boolean;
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
  /** Whether the call must not take a detour, as when it is part of one. */
  readonly isDirect?: boolean;
  /** Whether a follower serves the request by itself, so that the nearest member is the best. */
  readonly isLocal?: boolean;
}

interface Call extends ClusterCallOptions {
  /** The ticket whose fate the call asks for. Only the leader of its term can void it. */
  readonly asksAbout?: IWriteTicket;
}

type Ticketed = Call & { readonly ticket: IWriteTicket | undefined };
type Attempted = Ticketed & { readonly tried: ReadonlySet<string> };

const tickMs = 250;
/** Duration after which the node's own work starts the probes. */
const delayedMs = 1_000;
const ownWorkMs = 5_000;

/**
 * A node's way to other clusters. It prefers a healthy member in its own region, then the leader,
 * then the nearest member. If none is healthy, it tries detours through other regions. It probes
 * the members of a cluster only while the cluster is in use.
 */
export class OtherClusters {
  /** The node's view of who is alive, and who leads. */
  readonly view: Liveness;
  readonly random: () => number;
  readonly #options: OtherClustersOptions;
  readonly #picker: Picker;
  readonly #abandoned: AbandonedWrites;

  constructor(options: OtherClustersOptions) {
    const { clock, random, channelTo } = options;
    this.#options = options;
    this.random = random;
    this.#picker = new Picker(clock);
    this.view = new Liveness({
      clock,
      random,
      tickMs,
      membersOf: (cluster) => (channelTo ? this.endpointsOf(cluster) : []),
      detoursTo: (cluster) => this.#detoursTo(cluster),
      probe:
        channelTo &&
        (async ({ address }, known, deadlineMs) => {
          return (await channelTo(address).members({ deadlineMs }, known)).membership;
        }),
    });
    this.#abandoned = new AbandonedWrites(this.view, (member, it) => this.#tryVoid(member, it));
  }

  /** The members that hold a cluster's tree, in the topology's order. */
  endpointsOf(cluster: string): readonly Endpoint[] {
    const { topology, region } = this.#options;
    return topology()
      .filter((it) => it.cluster === cluster && it.role !== "witness" && it.role !== "edge")
      .map((it) => ({ ...it, address: addressFor(it, region) }));
  }

  /** The members of a cluster other than this node, best first. Suspected members come last. */
  membersOf(cluster: string): readonly ClusterMember[] {
    this.view.use(cluster);
    return this.#ranked(cluster, new Set([this.#options.node])).map((it) => this.#memberAt(it));
  }

  /** The shared connection to one node. */
  channelOf(node: TopologyNode): Channel | undefined {
    return this.#options.channelTo?.(addressFor(node, this.#options.region));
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
    signal?: AbortSignal,
  ): Promise<IExecuteResponse> {
    const { clock, region } = this.#options;
    const isRead = (request.create ?? request.set ?? request.delete ?? request.multi) === undefined;
    const own = { ...request, region, ownWork: true };
    return this.call(cluster, ({ channel }, bounds) => channel.execute(own, bounds), {
      deadlineAtMs: clock.nowMs() + deadlineMs,
      signal,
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
  async call<T>(cluster: string, attempt: Attempt<T>, options: Call): Promise<T> {
    const { isOwnWork, isRepeatable } = options;
    const tried = new Set(isOwnWork === true ? [] : [this.#options.node]);
    let last: MeridianError | undefined;
    let doubt: MeridianError | undefined;
    if (isOwnWork !== true || !isRepeatable) this.view.use(cluster, options.isDirect);
    for (;;) {
      // oxlint-disable-next-line no-await-in-loop -- members are tried one at a time
      const member = await this.#next(cluster, tried, options);
      if (member === undefined) throw doubt ?? unavailable(cluster, this.#options.topology(), last);
      tried.add(member.endpoint.node);
      const ticket = this.#ticketFor(member, options);
      try {
        // oxlint-disable-next-line no-await-in-loop -- members are tried one at a time
        return await this.#try(cluster, member, attempt, { ...options, tried, ticket });
      } catch (error) {
        last = this.#failureOf(cluster, member, error, options);
        if (isUndone(last) || options.isRead === true) continue;
        const open = last.code === "REGION_UNAVAILABLE" ? unknown(member, last) : last;
        if (isRepeatable) doubt = open;
        // oxlint-disable-next-line no-await-in-loop -- as above
        const found = doubt
          ? undefined
          : await this.#recover(member, attempt, { ...options, ticket }, open);
        if (found !== undefined) return found.answer;
      }
    }
  }

  #ticketFor(member: Contact, { takesTicket }: ClusterCallOptions): IWriteTicket | undefined {
    return takesTicket === true ? ticketFor(member, this.random) : undefined;
  }

  /**
   * Fetches the answer to a write that is in doubt at `holder`. Undefined if the write is lost.
   * @throws {MeridianError} `doubt`, if no member can tell.
   */
  async #recover<T>(
    holder: Contact,
    attempt: Attempt<T>,
    { ticket, deadlineAtMs, signal }: Ticketed,
    doubt: MeridianError,
  ): Promise<{ readonly answer: T } | undefined> {
    if (ticket === undefined) throw doubt;
    const ask: Attempt<{ answer: T } | undefined> = async (member, limits) => {
      if (!(await wasApplied(member.channel, ticket, limits))) return undefined;
      return {
        answer: await attempt(member, { ...limits, ticket: { ...ticket, isApplied: true } }),
      };
    };
    const untilMs = Math.min(deadlineAtMs, this.#options.clock.nowMs() + silentMs);
    // The ticket is known only to the member that issued it, so both calls must reach that one.
    const bounds = { deadlineAtMs: untilMs, signal, isRepeatable: true, isDirect: true };
    try {
      return await this.call(holder.endpoint.cluster, ask, { ...bounds, asksAbout: ticket });
    } catch (cause) {
      this.#abandoned.add(holder, ticket);
      // No refusal of these questions may pass for a refusal of the write.
      throw new MeridianError(doubt.code, doubt.description, { cause });
    }
  }

  /** The leader of a ticket's term, if it answers and no member has reported a later term. */
  #leaderFor(cluster: string, { term, incarnation }: IWriteTicket): Contact | undefined {
    const contacts = this.view.contactsOf(cluster);
    if (contacts.some(({ isAnswering, report }) => isAnswering && (report.term ?? 0) > term))
      return;
    return contacts.find(({ endpoint, isFit, report: { leader, ticket } }) => {
      const isOwn = ticket !== undefined && ticket.term === term;
      return isFit && leader === endpoint.node && isOwn && ticket.incarnation === incarnation;
    });
  }

  /** The leader that can void a ticket, unless the call has asked it already. */
  #leaderToAsk(
    cluster: string,
    tried: ReadonlySet<string>,
    ticket: IWriteTicket | undefined,
  ): Contact | undefined {
    const leader = ticket && this.#leaderFor(cluster, ticket);
    return leader && !tried.has(leader.endpoint.node) ? leader : undefined;
  }

  /** Asks the leader to void a ticket that is stuck at a follower. False if it cannot be asked. */
  #tryVoid(holder: Contact, ticket: IWriteTicket): boolean {
    const leader = this.#leaderFor(holder.endpoint.cluster, ticket);
    if (leader === undefined || leader === holder) return false;
    // The caller has been told that the outcome is unknown, which holds whatever the answer is.
    const asked = wasApplied(this.#memberAt(leader).channel, ticket, { deadlineMs: silentMs });
    void Promise.allSettled([asked]);
    return true;
  }

  /** Stops the probes and ends the calls. */
  close(): void {
    this.view.close();
  }

  /**
   * Ranks a member behind the others after a failure, and throws if no other member would do
   * better. A client chooses its own deadline and staleness, so neither counts against the member.
   */
  #failureOf(
    cluster: string,
    member: Contact,
    error: unknown,
    { signal, isOwnWork, isDirect }: ClusterCallOptions,
  ): MeridianError {
    if (signal?.aborted === true || !(error instanceof MeridianError)) throw error;
    const isLeaderless = ["NOT_LEADER", "GLOBAL_UNAVAILABLE"].includes(error.code);
    const slow = isOwnWork === true ? ["DEADLINE", "STALE", "OVERLOADED"] : [];
    const isFailing = ["REGION_UNAVAILABLE", "UNKNOWN", ...slow].includes(error.code);
    if (isLeaderless) member.refused();
    if (isFailing) this.#picker.failed(member);
    if (isLeaderless || isFailing) this.view.use(cluster, isDirect);
    if (!isLeaderless && !isSilence(error)) throw error;
    return error;
  }

  /** Waits for the best member that has not been tried; undefined if there will be none. */
  async #next(
    cluster: string,
    tried: ReadonlySet<string>,
    options: Call,
  ): Promise<Contact | undefined> {
    const { deadlineAtMs, signal, isSilent, isDirect } = options;
    const { view } = this;
    const { clock } = this.#options;
    const sinceMs = clock.nowMs();
    const isAwaited = (it: Contact): boolean => {
      const isOverdue = it.isSuspected && clock.nowMs() - sinceMs >= delayedMs;
      if (isOverdue && isSilent?.() === true) return false;
      return it.probe !== undefined && !it.isAnswering && !it.isSilent("lost");
    };
    for (let isFirst = true; ; isFirst = false) {
      if (view.isClosed || signal?.aborted === true || clock.nowMs() >= deadlineAtMs) return;
      const best = this.#bestOf(this.#ranked(cluster, tried, options), options);
      if (best !== undefined) return best;
      if (isFirst) view.use(cluster, isDirect);
      const left = this.#ranked(cluster, tried, options);
      // A member that has just come back, or was never asked, gets its chance before the call is
      // refused.
      const isDue = (it: Contact) => (it.isNew ? !left.some(isAwaited) : isFirst && !isDirect);
      const rechecked = left.filter((it) => !it.isDetour && isDue(it));
      for (const member of rechecked) view.recheck(member);
      if (!left.some(isAwaited)) return undefined;
      // oxlint-disable-next-line no-await-in-loop -- each change of the view is examined in turn
      await new Promise<void>((resolve) => {
        const stop = view.listen(() => (stop(), resolve()));
      });
    }
  }

  /** The member to ask now; undefined if a probe must end first. */
  #bestOf(ranked: readonly Contact[], options: ClusterCallOptions): Contact | undefined {
    const [first] = ranked;
    if (first?.isNew === true && !first.isSuspected) {
      // The answer of the leader, or of a member in this region, is worth waiting for.
      const { node, region, cluster } = first.endpoint;
      const isWorth = node === this.view.leaderOf(cluster) || region === this.#options.region;
      if (isWorth) this.view.recheck(first);
      if (isWorth && first.probe !== undefined) return undefined;
    }
    return ranked.find((member) => isReady(member) || mayTry(member, options));
  }

  /** Runs an attempt, and abandons it if its member turns silent or loses its leader. */
  #try<T>(cluster: string, member: Contact, attempt: Attempt<T>, options: Attempted): Promise<T> {
    const { deadlineAtMs, signal, ticket } = options;
    const { view } = this;
    const { clock } = this.#options;
    const sinceMs = clock.nowMs();
    const abandoned = new AbortController();
    return new Promise<T>((resolve, reject) => {
      const abandon = (error: MeridianError): void => {
        end();
        reject(error);
        abandoned.abort(error);
      };
      const cancel = (): void => {
        if (ticket !== undefined) this.#abandoned.add(member, ticket);
        abandon(new MeridianError("UNKNOWN", "cancelled by the caller"));
      };
      const stop = view.listen(() => {
        if (clock.nowMs() - sinceMs >= delayedMs) view.doubt(cluster, member, options.isDirect);
        if (clock.nowMs() >= deadlineAtMs) {
          abandon(new MeridianError("DEADLINE", `${member.endpoint.node} did not respond in time`));
        } else if (this.#isHopeless(member, clock.nowMs() - sinceMs, options)) {
          abandon(unknown(member, undefined));
        }
      });
      const end = (): void => {
        stop();
        signal?.removeEventListener("abort", cancel);
      };
      // The caller may have left since its member was chosen.
      if (signal?.aborted === true) return cancel();
      signal?.addEventListener("abort", cancel);
      const bounds = {
        deadlineMs: Math.ceil(deadlineAtMs - sinceMs),
        signal: abandoned.signal,
        ticket,
      };
      const run = async (): Promise<T> => await attempt(this.#memberAt(member), bounds);
      const served = (result: T): void => (this.#picker.served(member), resolve(result));
      run().finally(end).then(served, reject);
    });
  }

  /** A call that cannot move on gives its member time to find the leader and learn its fate. */
  #isHopeless(member: Contact, waitedMs: number, options: Attempted): boolean {
    const { isRepeatable, hasFallback, tried, ticket, asksAbout } = options;
    const { cluster } = member.endpoint;
    if (this.view.isClosed || member.isSilent("lost") || member.supersededMs >= silentMs)
      return true;
    const isFailing = member.isSuspected || isSuperseded(member, Infinity);
    if (ticket !== undefined && isFailing && this.#leaderFor(cluster, ticket)) return true;
    if (ticket !== undefined || hasFallback === true)
      return member.isBehind && isSuperseded(member, waitedMs);
    if (this.#leaderToAsk(cluster, tried, asksAbout) !== undefined) return true;
    return isRepeatable && isFailing && this.#ranked(cluster, tried, options).some(isReady);
  }

  #ranked(
    cluster: string,
    tried: ReadonlySet<string>,
    { isDirect, isLocal, asksAbout }: Partial<Call> = {},
  ): readonly Contact[] {
    const leader = asksAbout && this.#leaderToAsk(cluster, tried, asksAbout);
    if (leader !== undefined) return [leader];
    const node = isLocal === true ? undefined : this.view.leaderOf(cluster);
    return this.#picker
      .ranked(this.view.contactsOf(cluster), { region: this.#options.region, node })
      .filter(
        ({ endpoint, isDetour }) => !tried.has(endpoint.node) && !(isDetour && isDirect === true),
      );
  }

  #detoursTo(cluster: string): readonly Endpoint[] {
    const { topology, region, mayPass } = this.#options;
    return viasTo(cluster, region, topology(), (via) => !!mayPass?.(cluster, via)).map((via) => {
      const node = `${cluster} by way of ${via.node}`;
      const address = detourAddress(via.address, cluster);
      return { node, region: via.region, cluster, role: "detour", address };
    });
  }

  #memberAt(contact: Contact): ClusterMember {
    const { endpoint, isSuspected, isFit, suspicion } = contact;
    const { node, region, address } = endpoint;
    return {
      node,
      cluster: contact.endpoint.cluster,
      region,
      address,
      isSuspected,
      isFit,
      roundTripMs: suspicion.roundTripMs,
      channel: this.#options.channelTo?.(address) ?? crash("a node without channels knows none"),
      heard: () => contact.heard(),
      attend: (options) => new Watchdog(this.view, contact, options),
      whenUnfit: (leave) => this.view.listen(() => this.#examine(contact, leave)),
    };
  }

  #examine(contact: Contact, leave: (hasSpare: boolean) => void): void {
    const { view } = this;
    const { cluster } = contact.endpoint;
    view.use(cluster);
    view.doubt(cluster, contact);
    const isNeedless =
      !view.contactsOf(cluster).includes(contact) && view.standingOf(cluster) === "led";
    if (isNeedless || contact.isSilent("overdue", contact.supersededMs)) leave(true);
    else if (contact.silentMs >= silentMs || contact.leaderlessMs >= 2 * silentMs) leave(false);
  }
}

/** Whether a member can take a request. A detour that ends at no leader only adds a hop. */
function isReady({ isDetour, isFit, isAnswering }: Contact): boolean {
  return isDetour ? isFit : isAnswering;
}

/** Whether a request may go to a member that has not answered a probe yet. */
function mayTry(
  member: Contact,
  { isRepeatable, isOwnWork, isSilent }: ClusterCallOptions,
): boolean {
  if (!isRepeatable || member.isDetour || member.isSuspected || isSilent?.() === true) return false;
  // Until the distances are known, the first answer to a probe shows the nearest member.
  return isOwnWork === true || (member.probe !== undefined && member.usualMs < Infinity);
}

/** Names the copy of a session in another cluster. */
export function keptAbroad(session: Session): Encodable<IKeptSession> {
  return { sessionId: session.id, secret: secretAbroad(session), timeoutMs: session.timeoutMs };
}

/** Whether an attempt had no effect, and another member may serve it. */
function isUndone(error: MeridianError): boolean {
  if (error.code === "REGION_UNAVAILABLE") return error.isUnsent === true;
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

function unknown({ endpoint: { node } }: Contact, cause: MeridianError | undefined): MeridianError {
  const message = `${node} stopped responding or lost its leader, and may have applied the request`;
  return new MeridianError("UNKNOWN", message, { cause });
}
