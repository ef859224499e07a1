import { type Configuration, isJoint, membersOf, type Status } from "@meridian/consensus";
import type { Caller, MembershipHandlers, Report } from "@meridian/transport";
import {
  type Encodable,
  type IChangeMembersRequest,
  type IChangeMembersResponse,
  type IGroupMembership,
  type IFinalizeUpgradeResponse,
  type IHoldLeadershipRequest,
  type IHoldLeadershipResponse,
  type IMembersRequest,
  type IMembersResponse,
  MeridianError,
} from "@meridian/wire";
import { baseName } from "@meridian/wire/member-name";
import {
  type Clock,
  every,
  type Log,
  type Place,
  silentMs,
  type TopologyNode,
} from "@meridian/serving";
import { shell } from "@meridian/tree";
import { LeaderNews } from "../leadership/leader-news.ts";
import type { RecentLeader } from "../leadership/recent-leader.ts";
import { currentTopology } from "./current-topology.ts";
import { withAbilities } from "./abilities-note.ts";
import { type MembershipChange, type Plan, planChange } from "./membership-plan.ts";
import { changeOf } from "./membership-request.ts";
import { checkStrictResidency, mayGetResidency } from "./strict-residency.ts";
import type { Replica } from "../replica.ts";

/** The dependencies of `RaftMembership`. */
export interface MembershipOptions {
  /** Plans the change that finalizes an upgrade. */
  readonly finalization: (configuration: Configuration) => Plan;
  readonly place: Place;
  readonly incarnation: number;
  /** The configured nodes. */
  readonly topology: readonly TopologyNode[];
  /**
   * The initial configuration of a new group. Must be the same object that was passed to the
   * replica.
   */
  readonly configuration: Configuration;
  readonly clock: Clock;
  readonly log: Log;
  readonly leader: RecentLeader;
  /** Returns what the member tells probes, besides its term and leader. */
  readonly report: () => Report;
}

/** Maximum time to wait for a change, regardless of the caller's deadline. */
const changeMaxMs = 60_000;
const pollMs = 20;
/** Maximum number of calls per member that may wait for a change. */
const waitersMax = 32;
/** Suggested retry delay after a transient refusal. */
const retryAfterMs = 500;

/**
 * Tracks a group's members and applies the changes that operators request. A change of voters is a
 * single configuration, which is joint if the old and new quorums might not intersect. A request
 * completes once the change is committed and any joint configuration has been left. Requests are
 * idempotent, so a caller that lost the response can retry.
 */
export class RaftMembership implements MembershipHandlers {
  readonly #replica: Replica;
  readonly #options: MembershipOptions;
  /** Whether the log or the snapshot contains the group's configuration. */
  #isWrittenDown = false;
  readonly #news: LeaderNews;
  #waiters = 0;
  #isRetired = false;
  #stopped = false;

  constructor(replica: Replica, options: MembershipOptions) {
    this.#replica = replica;
    this.#options = options;
    this.#news = new LeaderNews(replica, options.leader, options.clock);
    replica.listen({ onStanding: () => this.#writeDown() });
  }

  /** The nodes of the platform. This cluster's members come from its configuration. */
  get topology(): readonly TopologyNode[] {
    const { topology, place } = this.#options;
    return currentTopology(topology, place.cluster, this.#replica.status().configuration);
  }

  /** This node in the current topology; undefined if it is unknown. */
  get self(): TopologyNode | undefined {
    return this.topology.find(({ node }) => node === this.#options.place.node);
  }

  /**
   * The nodes that the settings name and a later incarnation of a group lacks, such as the lost
   * sites after a forced promotion. It includes `caller` if that succeeds such a node, as `a.2`.
   */
  leftOut(caller: string): readonly string[] {
    const { place, incarnation, configuration: initial } = this.#options;
    if (place.tier !== "global" || incarnation === 1) return [];
    const members = membersOf(this.#replica.status().configuration);
    // A member that is still catching up has the configurations of the past.
    if (this.#replica.lastIndex === 0 || !members.includes(place.node)) return [];
    const named = membersOf(initial);
    const all = named.includes(baseName(caller)) ? [...named, caller] : named;
    return all.filter((node) => !members.includes(node));
  }

  async members(caller?: Caller, known?: IMembersRequest): Promise<Encodable<IMembersResponse>> {
    const heldMs = await this.#news.hold(this.#isRetired ? {} : (known ?? {}), caller?.signal);
    // Probes come often, and listing the members is most of the work.
    const own = known?.waitMs ? this.#leadership() : this.#membership();
    const retired = this.#isRetired && { leader: "", leaderlessMs: silentMs };
    return { membership: { ...own, ...this.#options.report(), ...retired, heldMs } };
  }

  /** Has other processes avoid this member, as one without a leader. Returns whether any listen. */
  retire(): boolean {
    const { isHolding } = this.#news;
    this.#isRetired = true;
    this.#news.release();
    return isHolding;
  }

  /**
   * Changes the membership, and resolves when the change is complete.
   * @throws {MeridianError} BAD_ARGUMENTS, NOT_LEADER, CHANGE_REFUSED, CHANGE_EARLY, DEADLINE,
   *   OVERLOADED.
   */
  async changeMembers(
    request: IChangeMembersRequest,
    caller: Caller,
  ): Promise<Encodable<IChangeMembersResponse>> {
    const change = changeOf(request, this.#options.place);
    checkStrictResidency(this.#replica.tree, change.add);
    const planFor = (configuration: Configuration): Plan => this.#plan(change, configuration);
    const index = await this.#bring("members", logged(change), planFor, caller);
    return { membership: this.#membership(), changed: index > 0, index };
  }

  /**
   * Pins leadership to one voter group, or releases the hold. Resolves when the change is complete.
   * @throws {MeridianError} the same errors as `changeMembers`.
   */
  async holdLeadership(
    { group }: IHoldLeadershipRequest,
    caller: Caller,
  ): Promise<Encodable<IHoldLeadershipResponse>> {
    const planFor = (configuration: Configuration): Plan => this.#planHold(group, configuration);
    const index = await this.#bring("hold", { group }, planFor, caller);
    return { membership: this.#membership(), changed: index > 0 };
  }

  /**
   * Allows the cluster to write this release's formats. Rejects with the same errors as
   * `changeMembers`.
   */
  async finalizeUpgrade(caller: Caller): Promise<Encodable<IFinalizeUpgradeResponse>> {
    return { changed: (await this.#bring("finalize", {}, this.#options.finalization, caller)) > 0 };
  }

  /** Rejects all pending calls. */
  stop(): void {
    this.#stopped = true;
    this.#news.release();
  }

  /**
   * Writes the initial configuration to the log, if this member is the first leader. After that,
   * editing the settings has no effect. Otherwise members with different settings could form two
   * quorums.
   */
  #writeDown(): void {
    const replica = this.#replica;
    if (this.#isWrittenDown || !replica.isSettled || replica.tree.cluster === "") return;
    const { configuration: initial } = this.#options;
    if (replica.configuration !== initial) this.#isWrittenDown = true;
    else if (replica.status().configuration === initial) {
      replica.proposeConfiguration(withAbilities(initial));
    }
  }

  /**
   * Proposes the planned changes and waits until they are complete. Returns the index of the first
   * entry, or 0 if there was nothing to change.
   */
  async #bring(
    audit: string,
    wanted: object,
    planFor: (configuration: Configuration) => Plan,
    caller: Caller,
  ): Promise<number> {
    const { clock, log } = this.#options;
    const startedAtMs = clock.nowMs();
    const by = caller.address;
    try {
      if (this.#waiters >= waitersMax) throw busy();
      const index = this.#begin(planFor);
      if (index > 0)
        log.warn({ audit, by, ...wanted, outcome: "begun", index }, "membership change");
      else await this.#confirmLead();
      await this.#settled(planFor, caller);
      const tookMs = Math.round(clock.nowMs() - startedAtMs);
      const outcome = index > 0 ? "done" : "nothing to do";
      log.warn({ audit, by, ...wanted, outcome, index, tookMs }, "membership change");
      return index;
    } catch (error) {
      const { code: outcome, description: why } = error as MeridianError;
      log.warn({ audit, by, ...wanted, outcome, why }, "membership change");
      throw error;
    }
  }

  /**
   * Proposes the first step of a change. Returns its log index, or 0 if there is nothing to
   * propose.
   */
  #begin(planFor: (configuration: Configuration) => Plan): number {
    this.#mustLead();
    if (!this.#replica.isSettled || !this.#isWrittenDown) {
      throw unready("it has just been elected");
    }
    const status = this.#replica.status();
    const { configuration } = status;
    const plan = planFor(configuration);
    if (plan.kind === "nothing") return 0;
    if (this.#isChanging(configuration)) throw inFlight(configuration);
    if (plan.kind === "refused") {
      const { reason: hint, message } = plan;
      const code =
        hint === "unknown-group" || hint === "unknown-member" ? "BAD_ARGUMENTS" : undefined;
      throw new MeridianError(code ?? "CHANGE_REFUSED", message, { hint });
    }
    const present = membersOf(configuration);
    if (membersOf(plan.to).some((it) => !present.includes(it)) && mayGetResidency(this.#replica))
      throw unready("zones are being changed");
    const proposal = this.#replica.proposeConfiguration(plan.to);
    if (proposal.accepted) return proposal.index;
    throw this.#refused(proposal.reason, status, plan.to);
  }

  /** Only a leader that a quorum confirms can tell that there is nothing to change. */
  async #confirmLead(): Promise<void> {
    const deadlineAtMs = this.#options.clock.nowMs() + silentMs;
    const passed = await new Promise((resolve) => this.#replica.barrier(deadlineAtMs, resolve));
    this.#mustLead();
    if (passed !== true) throw unready("no quorum has confirmed it");
  }

  /** Translates the core's refusal into an error for the operator. */
  #refused(reason: string, status: Status, to: Configuration): MeridianError {
    switch (reason) {
      case "not-leader":
        return this.#notLeader();
      case "in-flight":
        return inFlight(status.configuration);
      case "learner-behind":
        return learnerBehind(status, to);
      case "unready":
      case "transferring":
      case "overloaded":
        return unready(reason);
      default:
        return new MeridianError("CHANGE_REFUSED", `the proposal was rejected: ${reason}`, {
          hint: reason,
        });
    }
  }

  /** Resolves when no steps remain and the result is committed. */
  #settled(planFor: (configuration: Configuration) => Plan, caller: Caller): Promise<void> {
    const { clock } = this.#options;
    const startedAtMs = clock.nowMs();
    const { term } = this.#replica.soft;
    const isSettled = (): boolean => {
      const { configuration } = this.#replica;
      return !isJoint(configuration) && planFor(configuration).kind === "nothing";
    };
    return new Promise((resolve, reject) => {
      if (isSettled()) return resolve();
      this.#waiters += 1;
      const end = (failure: MeridianError | undefined): void => {
        cancel();
        this.#waiters -= 1;
        if (failure === undefined) resolve();
        else reject(failure);
      };
      const cancel = every(clock, pollMs, () => {
        const { soft } = this.#replica;
        if (isSettled()) return end(undefined);
        if (this.#stopped || soft.role !== "leader" || soft.term !== term) {
          return end(this.#notLeader());
        }
        const late = clock.nowMs() - startedAtMs > changeMaxMs;
        if (late || caller.signal.aborted) end(stillOpen());
      });
    });
  }

  #plan(change: MembershipChange, configuration: Configuration): Plan {
    const { place, topology } = this.#options;
    const { progress } = this.#replica.status();
    return planChange(change, {
      cluster: place.cluster,
      configuration,
      configured: topology,
      topology: currentTopology(topology, place.cluster, configuration),
      isHeard: (node) => node === place.node || progress.get(node)?.active === true,
    });
  }

  #planHold(group: string, configuration: Configuration): Plan {
    const { groups, witnesses, heldBy, ...rest } = configuration;
    if ((heldBy ?? "") === group) return { kind: "nothing" };
    const base = { groups, witnesses, ...rest };
    if (group === "") return { kind: "change", to: base };
    const found = groups.find(({ name }) => name === group);
    if (found === undefined) {
      const names = groups.map(({ name }) => name).join(", ");
      const message = `expected a site, one of ${names}; found ${group}`;
      return { kind: "refused", reason: "unknown-group", message };
    }
    if (found.voters.every((voter) => witnesses.includes(voter))) {
      const message = `site ${group} has only witnesses, which cannot hold leadership`;
      return { kind: "refused", reason: "witness", message };
    }
    const { leader = "" } = this.#replica.soft;
    if (!found.voters.includes(leader)) {
      const message = `the leader ${leader} is not in site ${group}`;
      const command = shell`meridian global transfer --cluster ${this.#replica.tree.cluster}`;
      const advice = `transfer the leadership there first (${command})`;
      return { kind: "refused", reason: "held", message: `${message}: ${advice}` };
    }
    return { kind: "change", to: { ...base, heldBy: group } };
  }

  /** Whether the newest configuration is joint or not yet applied. */
  #isChanging(newest: Configuration): boolean {
    return isJoint(newest) || newest !== this.#replica.configuration;
  }

  #mustLead(): void {
    if (!this.#replica.isLeader || this.#stopped) throw this.#notLeader();
  }

  #notLeader(): MeridianError {
    const { leader = "" } = this.#replica.soft;
    const { node } = this.#options.place;
    const hint = leader === node ? "" : leader;
    const others = hint === "" ? "the leader is unknown" : `the leader is ${hint}`;
    return new MeridianError("NOT_LEADER", `${node} is not the leader; ${others}`, { hint });
  }

  #leadership(): Report {
    const { place, incarnation, leader } = this.#options;
    const own = { cluster: place.cluster, incarnation, toldBy: place.node };
    return { ...own, leader: leader.node ?? "", term: this.#replica.soft.term };
  }

  #membership(): NonNullable<Encodable<IMembersResponse>["membership"]> {
    const status = this.#replica.status();
    const { configuration } = status;
    const known = new Map(this.topology.map((entry) => [entry.node, entry]));
    return {
      ...this.#leadership(),
      heldBy: configuration.heldBy ?? "",
      changing: this.#isChanging(configuration),
      members: membersOf(configuration).map((node) => memberOf(node, status, known.get(node))),
    };
  }
}

function memberOf(
  node: string,
  status: Status,
  known: Partial<TopologyNode> = {},
): Encodable<IGroupMembership> {
  const { groups, outgoingGroups, witnesses } = status.configuration;
  const { region = "", role = "", address = "", addressFrom = {} } = known;
  const group = groups.find(({ voters }) => voters.includes(node));
  const standing = witnesses.includes(node) ? "witness" : "voter";
  const leaving = outgoingGroups.some(({ voters }) => voters.includes(node));
  return {
    node,
    region,
    role,
    group: group?.name ?? known.group ?? "",
    address,
    addressFrom,
    standing: group === undefined ? "learner" : standing,
    leaving: group === undefined && leaving,
    ...progressOf(node, status),
  };
}

/** A member's replication progress, as far as the responding leader knows. */
function progressOf(
  node: string,
  { id, role, lastIndex, progress }: Status,
): Pick<IGroupMembership, "matchIndex" | "behind" | "state" | "active"> {
  if (role !== "leader") return { matchIndex: 0, behind: 0, state: "", active: false };
  if (node === id) return { matchIndex: lastIndex, behind: 0, state: "leader", active: true };
  const { match = 0, state = "", active = false } = progress.get(node) ?? {};
  return { matchIndex: match, behind: Math.max(0, lastIndex - match), state, active };
}

function logged({ add, promote, demote, remove }: MembershipChange): object {
  return {
    add: add.map(({ node, address, group }) => ({ node, address, group })),
    promote,
    demote,
    remove,
  };
}

function learnerBehind({ progress, lastIndex }: Status, to: Configuration): MeridianError {
  const behind = to.groups
    .flatMap(({ voters }) => voters)
    .flatMap((node) => {
      const peer = progress.get(node);
      return peer === undefined ? [] : [{ node, ...peer, missing: lastIndex - peer.match }];
    })
    .sort((a, b) => Number(a.active) - Number(b.active) || b.missing - a.missing);
  const [worst] = behind;
  if (worst === undefined) return early("learner-behind", "the learner is behind");
  const { node, active, missing, state } = worst;
  const found = active
    ? `${node} is ${missing} entries behind (${state})`
    : `${node} is not responding`;
  const advice = "wait until it has caught up (see meridian lag)";
  return early("learner-behind", `${found}; a learner must be in sync to be promoted: ${advice}`);
}

function inFlight({ outgoingGroups }: Configuration): MeridianError {
  const what =
    outgoingGroups.length > 0 ? "the cluster is in a joint configuration" : "not committed";
  return early(
    "in-flight",
    `another membership change is in progress (${what}): wait until it completes`,
  );
}

function unready(why: string): MeridianError {
  return early("unready", `the leader is not ready for changes (${why}): try again`);
}

function early(hint: string, message: string): MeridianError {
  return new MeridianError("CHANGE_EARLY", message, { hint, retryAfterMs });
}

function busy(): MeridianError {
  const message = `too many pending membership changes (limit ${waitersMax})`;
  return new MeridianError("OVERLOADED", message, { retryAfterMs });
}

function stillOpen(): MeridianError {
  const message = "the change is in the log but not yet committed, and may still commit";
  return new MeridianError("DEADLINE", `${message}: check with meridian member list`);
}
