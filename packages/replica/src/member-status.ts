import { type Configuration, membersOf, type Status } from "@meridian/consensus";
import {
  ageMaxMs,
  type Alarm,
  alarmOf,
  mirrorsOf,
  ownAgeMs,
  type ServingNode,
  type SessionService,
  tiers,
  type TopologyNode,
} from "@meridian/serving";
import type { Report } from "@meridian/transport";
import { globalCluster } from "@meridian/tree";
import type { Encodable, IStatusResponse } from "@meridian/wire";
import type { MemberHealth } from "./health/member-health.ts";
import { learnersOf } from "./membership/current-topology.ts";
import { forkOf } from "./membership/fork-note.ts";
import type { Replica } from "./replica.ts";
import type { MemberTier } from "./member-tier.ts";

/** The part of a status report that does not come from the member's state. */
export interface NodeFacts {
  readonly role: TopologyNode["role"];
  readonly group: string;
  readonly version: string;
  readonly uptimeMs: number;
  readonly memoryBytes: number;
  readonly loopDelayP99Us: number;
  readonly loopDelayMaxUs: number;
  /** See `BirthCheck.waitsFor`. */
  readonly admission: string;
  readonly strangers: number;
  /** See `FileCare`. */
  readonly damagesFound: number;
  /** How far the machine's clock is ahead of the trusted time. */
  readonly clockAheadMs: number;
  /** See `ClusterAbilities`. */
  readonly lacking: readonly string[];
  readonly laggingMembers: readonly string[];
}

/** The member state that a status report reads. */
export interface ReportingMember extends ServingNode {
  readonly replica: Replica;
  readonly sessions: SessionService;
  readonly health: MemberHealth;
  readonly platform: string;
  readonly topology: readonly TopologyNode[];
  readonly tier: MemberTier;
}

/** Maximum lag at which a follower could still take over immediately. */
const failoverLagMax = 10_000;
/** A follower that is this far behind serves its site more slowly than any distant leader. */
const laggingMs = 2_000;

/** The status report of a group member. */
export function memberStatus(
  member: ReportingMember,
  facts: NodeFacts,
): Encodable<IStatusResponse> {
  const { place, incarnation, replica, sessions, tree } = member;
  const raft = replica.status();
  const { role, term, leader = "", commitIndex, firstIndex, lastIndex, recovering } = raft;
  const state = replica.isRemoved ? "removed" : stateOf(place.node, raft);
  return {
    ...facts,
    ...replica.timeouts,
    node: place.node,
    region: place.region,
    cluster: place.cluster,
    incarnation,
    tier: tiers[facts.role],
    state,
    admission: state === "waiting" ? toBeAdded(raft.configuration) : facts.admission,
    term,
    leader,
    commitIndex,
    appliedIndex: tree.appliedIndex,
    firstIndex,
    lastIndex,
    recovering,
    ageMs: ownAgeMs(member),
    zonesVersion: tree.zones().version,
    unmirrored: unmirrored(member),
    platform: member.platform,
    alarms: [...member.health.alarms, ...slowReaders(member)],
    strictReads: { ...sessions.settlement.reads },
    writeRefusal: member.growthRefusal ?? "",
    treeMemoryPercent: Math.min(999, Math.floor(100 * member.health.capacity.memoryShare)),
    residue: replica.holdsResidue,
    znodes: tree.nodeCount,
    sessions: tree.sessionCount,
    watches: sessions.watches.size,
    connections: sessions.connections,
    partitionState: member.tier.partitionState?.() ?? "",
    backends: member.tier.backendStatus?.() ?? [],
    mirrors: mirrorsOf(member, tree).map((mirror) => {
      return { ...mirror, ...member.tier.trafficWith?.(mirror.origin ?? "") };
    }),
    members: [...raft.progress]
      .filter(([node]) => node !== place.node)
      .map(([node, { match, state, active }]) => ({
        node,
        matchIndex: match,
        state,
        active,
      })),
    away: absentRegions(tree),
    failoverReady: role === "leader" && failoverReady(member),
    heldBy: raft.configuration.heldBy ?? "",
    digest: facts.role === "witness" || !tree.isSettled ? "" : tree.digest(),
  };
}

/** The regions that the others no longer wait for. */
export function absentRegions({ absences }: ReportingMember["tree"]): readonly string[] {
  return absences.flatMap(({ region, state }) => (state === "back" ? [] : [region]));
}

/** What a member knows about an outage, so that its callers need not guess. */
export function memberReport(member: ReportingMember, isLed: boolean): Report {
  const { replica, tree, health, tier } = member;
  const mirrors = tier.partitionState?.() === "ISOLATED" ? mirrorsOf(member, tree) : undefined;
  const heard = mirrors?.flatMap(({ origin = "", connected }) => (connected ? origin : [])) ?? [];
  const { quorumMs } = health.site;
  const { proofAgeMs, silenceMs } = replica.contact;
  const lagMs = member.ageMs(member.place.cluster) - (proofAgeMs ?? Infinity);
  return {
    leaderlessMs: isLed || proofAgeMs === undefined ? 0 : Math.ceil(silenceMs),
    isolatedMs: mirrors ? Math.min(Math.ceil(member.ageMs(globalCluster)), ageMaxMs) : 0,
    heardRegions: heard.filter((origin) => !tree.isGroup(origin)),
    ticket: tier.hasBackends === true ? undefined : replica.ticket,
    lagging: isLed && !replica.isLeader && (lagMs > laggingMs || !member.serving),
    quorumMs: quorumMs < Infinity ? Math.max(1, Math.round(quorumMs)) : 0,
  };
}

/** The clusters that a member should follow, and of which it has no copy. */
function unmirrored({ topology, tree, place }: ReportingMember): readonly string[] {
  const clusters = new Set(topology.flatMap((it) => (it.role === "edge" ? [] : [it.cluster])));
  const followed = place.tier === "global" ? tree.holding.origins() : [...clusters];
  return followed.filter((name) => {
    if (place.tier === "global" && tree.cluster === "") return false;
    return name !== place.cluster && !tree.cursors().has(name) && !tree.isRemoved(name);
  });
}

/**
 * The state of a member that was not removed. It is waiting if it is missing from every known
 * configuration. A new member that is catching up does not count, since it knows a leader.
 */
function stateOf(node: string, { configuration, leader, role }: Status): string {
  if (leader === undefined && !membersOf(configuration).includes(node)) return "waiting";
  return role === "follower" && learnersOf(configuration).includes(node) ? "learner" : role;
}

/** Explains what a member without a configuration is waiting for. */
function toBeAdded(configuration: Configuration): string {
  const fork = forkOf(configuration);
  if (fork === undefined) return "to be added";
  return `to be added: its incarnation ${fork.incarnation} was abandoned`;
}

/**
 * Whether every other voter group has a live majority that is nearly up to date. The witnesses
 * count: without them, the secondary group is no quorum. Under a hold, no other group may lead,
 * and a forced promotion leaves none.
 */
function failoverReady(member: ReportingMember): boolean {
  const { configuration, progress, commitIndex } = member.replica.status();
  const isAlone = member.place.tier === "global" && configuration.groups.length === 1;
  if (isAlone || configuration.heldBy !== undefined) return false;
  return configuration.groups.every(({ voters }) => {
    if (voters.includes(member.place.node)) return true;
    const fit = voters.filter((voter) => {
      const known = progress.get(voter);
      return known?.active === true && commitIndex - known.match < failoverLagMax;
    });
    return fit.length * 2 > voters.length;
  });
}

/** Every member knows which regions delay writes, and the leader speaks for them. */
function slowReaders({ replica, sessions, place }: ReportingMember): readonly Alarm[] {
  const regions = replica.isLeader ? sessions.settlement.slowRegions : [];
  return regions.length === 0 ? [] : [alarmOf("reader-slow", place.node, regions.join(", "))];
}
