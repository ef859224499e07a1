import {
  type Encodable,
  type IChangeMembersRequest,
  type IChangeMembersResponse,
  type IHoldLeadershipResponse,
  type IMembership,
  type IMembersResponse,
  type IStandForElectionResponse,
  MeridianError,
  refuseEmptyNames,
} from "@meridian/wire";
import { ElectionRequest } from "./election.ts";

interface CallOptions {
  readonly deadlineMs: number;
}

/** A connection to one node for membership and leadership requests. */
export interface OperatorChannel {
  members(options: CallOptions): Promise<IMembersResponse>;
  changeMembers(
    request: Encodable<IChangeMembersRequest>,
    options: CallOptions,
  ): Promise<IChangeMembersResponse>;
  holdLeadership(
    request: { readonly group: string },
    options: CallOptions,
  ): Promise<IHoldLeadershipResponse>;
  finalizeUpgrade(options: CallOptions): Promise<{ readonly changed: boolean }>;
  standForElection(options: CallOptions): Promise<IStandForElectionResponse>;
  close(): unknown;
}

/** The result of releasing a leadership hold. */
export interface Release extends IHoldLeadershipResponse {
  /** Winner of the manual election, or "" if none was needed. */
  readonly elected: string;
}

/** Options for `GroupOperator`. */
export interface GroupOperatorOptions {
  readonly cluster: string;
  /** Whether the cluster is a group, and not a region. By default, only "global" is. */
  readonly isGroup?: boolean;
  /** Addresses (host:port) of current or former members, in the order in which to try them. */
  readonly seeds: readonly string[];
  /** Opens a channel to `host:port`. It is closed after each call. */
  openChannel(address: string): OperatorChannel;
  /** The caller's region, which selects the address used for each member. */
  readonly region: string;
  /** Deadline for a whole change, including retries. */
  readonly deadlineMs: number;
  /** Returns true if a change that was refused with CHANGE_EARLY should be retried. */
  readonly waitsFor?: (refusal: MeridianError) => boolean;
  /** Monotonic time in milliseconds. */
  readonly nowMs: () => number;
  readonly pause: (forMs: number) => Promise<void>;
}

/** Deadline for one membership request. */
const lookMs = 2_000;
const pauseMs = 200;
/**
 * Grace period before a manual election, capped at the fraction `leaderlessPart` of the deadline.
 */
const leaderlessMs = 3_000;
const leaderlessPart = 0.25;
/** Error hint from a leader that was just elected or is about to step down. */
const passing = "unready";

/**
 * A client for changing the membership of one group. It finds the leader, sends it the request, and
 * retries if the response is lost or leadership moves. Retries are safe because changes are
 * idempotent.
 */
export class GroupOperator {
  readonly #options: GroupOperatorOptions;
  /** Last reported address of each member. */
  #addresses: ReadonlyMap<string, string> = new Map();

  constructor(options: GroupOperatorOptions) {
    this.#options = options;
  }

  /**
   * Fetches the membership from the leader or, if the leader is unreachable, from another member.
   * @throws {MeridianError} REGION_UNAVAILABLE or GLOBAL_UNAVAILABLE when no member responds.
   */
  async membership(): Promise<IMembership> {
    let best: IMembership | undefined;
    let last: MeridianError | undefined;
    for (const address of this.#candidates()) {
      try {
        const told = await this.#ask(address);
        if (best === undefined || told.term > best.term) best = told;
        if (told.leader !== "") break;
      } catch (error) {
        last = refusalOf(error);
      }
    }
    if (best === undefined) throw this.#unreachable(last);
    const leader = this.#addresses.get(best.leader);
    if (best.leader === best.toldBy || leader === undefined) return best;
    return await this.#ask(leader).catch(() => best);
  }

  /**
   * Changes the membership, and resolves when the change is complete.
   * @throws {MeridianError} the leader's error, DEADLINE, or the errors of `membership`.
   */
  change(request: Encodable<IChangeMembersRequest>): Promise<IChangeMembersResponse> {
    return this.#atLeader((channel, options) => channel.changeMembers(request, options));
  }

  /** Pins leadership to a voter group. Rejects with the same errors as `change`. */
  async hold(group: string): Promise<IHoldLeadershipResponse> {
    refuseEmptyNames({ group });
    return await this.#atLeader((channel, options) => channel.holdLeadership({ group }, options));
  }

  /**
   * Finalizes an upgrade, so that the cluster starts writing the data formats of its current
   * release. Rejects with the same errors as `change`.
   */
  finalize(): Promise<{ readonly changed: boolean }> {
    return this.#atLeader((channel, options) => channel.finalizeUpgrade(options));
  }

  /**
   * Releases the leadership hold. If there is no leader because the pinned group is down, first
   * asks voters of the other groups to campaign. Rejects with the same errors as `change`; a
   * NOT_LEADER error lists the voters that were asked and why each campaign failed.
   */
  async release(): Promise<Release> {
    const { cluster, nowMs, deadlineMs } = this.#options;
    const election = new ElectionRequest({
      cluster,
      nowMs,
      graceMs: Math.min(leaderlessMs, deadlineMs * leaderlessPart),
      look: () => this.#askAll(),
      stand: (node, ms) => this.#stand(node, ms),
    });
    const released = await this.#atLeader(
      (channel, options) => channel.holdLeadership({ group: "" }, options),
      election,
    );
    return { ...released, elected: election.elected };
  }

  /**
   * Runs `call` against the leader, with retries. If there is no leader, runs `election` if one is
   * given.
   */
  async #atLeader<T>(
    call: (channel: OperatorChannel, options: CallOptions) => Promise<T>,
    election?: ElectionRequest,
  ): Promise<T> {
    const { nowMs, pause, deadlineMs } = this.#options;
    const untilMs = nowMs() + deadlineMs;
    let hint = "";
    let wasLost = false;
    for (;;) {
      const leftMs = untilMs - nowMs();
      const outcome = await this.#attempt(call, hint, leftMs);
      if ("value" in outcome) return outcome.value;
      const { refusal } = outcome;
      const isOver = untilMs - nowMs() <= pauseMs;
      if (isOver) throw election?.explained(refusal) ?? refusal;
      if (!this.#mayRepeat(refusal, wasLost)) throw refusal;
      wasLost ||= isLoss(refusal);
      // Never follow two hints in a row: two nodes may each name the other as leader.
      hint = refusal.code === "NOT_LEADER" && hint === "" ? refusal.hint : "";
      if (hint === "" && election !== undefined) hint = await election.after(refusal, untilMs);
      if (hint === "") await pause(Math.min(pauseMs + refusal.retryAfterMs, untilMs - nowMs()));
    }
  }

  /** Makes one call to the presumed leader. */
  async #attempt<T>(
    call: (channel: OperatorChannel, options: CallOptions) => Promise<T>,
    hint: string,
    leftMs: number,
  ): Promise<{ readonly value: T } | { readonly refusal: MeridianError }> {
    try {
      const address = this.#addresses.get(hint) ?? (await this.#leader());
      const deadlineMs = Math.max(1, leftMs);
      return { value: await this.#with(address, (channel) => call(channel, { deadlineMs })) };
    } catch (error) {
      return { refusal: refusalOf(error) };
    }
  }

  #mayRepeat(refusal: MeridianError, wasLost: boolean): boolean {
    if (refusal.code === "NOT_LEADER" || isLoss(refusal)) return true;
    if (refusal.code !== "CHANGE_EARLY") return false;
    // If the previous response was lost, the change in progress is probably this same request.
    const isOwn = wasLost && refusal.hint === "in-flight";
    return isOwn || refusal.hint === passing || this.#options.waitsFor?.(refusal) === true;
  }

  async #leader(): Promise<string> {
    const { leader } = await this.membership();
    const address = this.#addresses.get(leader);
    if (address !== undefined) return address;
    const message =
      leader === "" ? "the cluster has no leader" : `the address of ${leader} is unknown`;
    throw new MeridianError("NOT_LEADER", `${this.#options.cluster}: ${message}`);
  }

  async #ask(address: string): Promise<IMembership> {
    const options = { deadlineMs: lookMs };
    const { membership } = await this.#with(address, (channel) => channel.members(options));
    const { cluster } = this.#options;
    if (membership?.cluster !== cluster) {
      const found = membership?.cluster ?? "none";
      throw new MeridianError("MOVED", `expected a member of ${cluster}, found one of ${found}`);
    }
    this.#learn(membership);
    return membership;
  }

  /** Fetches the membership from every reachable member. */
  async #askAll(): Promise<readonly IMembership[]> {
    const asked = this.#candidates().map((address) =>
      this.#ask(address).catch((error: unknown) => void refusalOf(error)),
    );
    const told = await Promise.all(asked);
    return told.filter((membership) => membership !== undefined);
  }

  async #stand(node: string, deadlineMs: number): Promise<IStandForElectionResponse> {
    const address = this.#addresses.get(node);
    if (address === undefined) throw this.#unreachable(undefined);
    return await this.#with(address, (channel) => channel.standForElection({ deadlineMs }));
  }

  #learn({ members }: IMembership): void {
    const { region } = this.#options;
    const told = members.map(({ node, address, addressFrom }): [string, string] => [
      node,
      (Object.hasOwn(addressFrom, region) ? addressFrom[region] : undefined) ?? address,
    ]);
    this.#addresses = new Map(told.filter(([, address]) => address !== ""));
  }

  /** Addresses to try: the last reported members, then the seeds. */
  #candidates(): readonly string[] {
    return [...new Set([...this.#addresses.values(), ...this.#options.seeds])];
  }

  async #with<T>(address: string, work: (channel: OperatorChannel) => Promise<T>): Promise<T> {
    const channel = this.#options.openChannel(address);
    try {
      return await work(channel);
    } finally {
      await channel.close();
    }
  }

  #unreachable(cause: MeridianError | undefined): MeridianError {
    const { cluster, isGroup = cluster === "global" } = this.#options;
    const code = isGroup ? "GLOBAL_UNAVAILABLE" : "REGION_UNAVAILABLE";
    const why = cause === undefined ? "no members are known" : cause.description;
    return new MeridianError(code, `no member of ${cluster} is responding: ${why}`, { cause });
  }
}

/** Whether an error leaves the outcome of the request unknown. */
function isLoss({ code }: MeridianError): boolean {
  return code === "REGION_UNAVAILABLE" || code === "GLOBAL_UNAVAILABLE" || code === "UNKNOWN";
}

function refusalOf(error: unknown): MeridianError {
  if (error instanceof MeridianError) return error;
  throw error;
}
