import type { Configuration, VoterGroup } from "@meridian/consensus";
import { electionTiming, type GroupRank } from "@meridian/global";
import { memberLimits, type ReplicaTiming } from "@meridian/replica";
import type { TopologyNode } from "@meridian/serving";
import { globalCluster } from "@meridian/tree";

import type { Member, NodeConfig } from "../config/node-config.ts";
import { clusterOf, tierOf } from "../config/role.ts";
import type { MemberPlace } from "../data/member-data.ts";
import { answerBudgetBytes } from "./memory-budget.ts";

/** A node's position in its cluster. */
export function placeOf(config: NodeConfig): MemberPlace {
  const { cluster } = config;
  return {
    cluster: clusterOf(config),
    regions: regionsOf(config),
    configuration: configurationOf(cluster),
  };
}

/** Whether a node's cluster is a group that follows the global tier. */
export function isFurtherGroup({ memberOf = globalCluster }: NodeConfig): boolean {
  return memberOf !== globalCluster;
}

/** Regions whose znode exists in the initial tree. */
export function regionsOf({ role, region, regions }: NodeConfig): readonly string[] {
  const own = tierOf(role) === "regional" ? [region] : [];
  return [...new Set([...own, ...Object.keys(regions)])].sort();
}

/**
 * Builds the Raft configuration. Groups are ordered as in the member list, and the first is
 * preferred for leadership.
 */
export function configurationOf(members: readonly Member[]): Configuration {
  const voters = members.filter(({ role }) => role !== "regional-observer");
  const names = new Set(voters.map(({ group = "voters" }) => group));
  const groups: VoterGroup[] = [...names].map((name) => ({
    name,
    voters: voters.filter(({ group = "voters" }) => group === name).map(({ node }) => node),
    weight: 1,
  }));
  return {
    groups,
    learners: members.filter(({ role }) => role === "regional-observer").map(({ node }) => node),
    witnesses: members.filter(({ role }) => role === "witness").map(({ node }) => node),
    outgoingGroups: [],
    autoLeave: false,
  };
}

/**
 * Members of a region are close together, so they detect a lost leader within about a second, and
 * keep only one append in flight at a time.
 */
const regionalTiming = {
  tickMs: 100,
  electionTicks: 10,
  electionJitterTicks: 6,
  heartbeatTicks: 3,
  leaseTicks: 10,
  appendsMax: 1,
};

/** Election and heartbeat timing of a member, in ticks. */
export function timingOf(config: NodeConfig): ReplicaTiming {
  const listed = configurationOf(config.cluster).groups.map(({ name }) => name);
  // Failback returns the lead to `primary`, wherever that is listed.
  const names =
    listed.includes("primary") && config.failback ? new Set(["primary", ...listed]) : listed;
  const rank = Math.max(0, [...names].indexOf(config.group ?? ""));
  const timing: Omit<ReplicaTiming, "reads"> =
    tierOf(config.role) === "global"
      ? electionTiming(Math.min(rank, 2) as GroupRank)
      : regionalTiming;
  const { tickMs = timing.tickMs, heartbeatMs, electionMs } = config.timeouts;
  const ticks = (ms: number | undefined, fallback: number): number =>
    ms === undefined ? fallback : Math.max(1, Math.round(ms / tickMs));
  const electionTicks = ticks(electionMs, timing.electionTicks);
  return {
    tickMs,
    electionTicks,
    electionJitterTicks: timing.electionJitterTicks,
    heartbeatTicks: ticks(heartbeatMs, timing.heartbeatTicks),
    leaseTicks: Math.min(timing.leaseTicks, electionTicks),
    ...(timing.appendsMax === undefined ? {} : { appendsMax: timing.appendsMax }),
    ...(config.reads === "lease" ? { reads: config.reads } : {}),
  };
}

/**
 * The longest session that ZooKeeper grants by default. A client with a longer one would still hold
 * its lock when ZooKeeper has ended the session of a lost region, and given the lock away.
 */
const zookeeperMs = 40_000;

/** The configured limits of a node, with defaults filled in. */
export function limitsOf({ limits, timeouts, backend = [] }: NodeConfig): typeof memberLimits {
  const { sessionMinMs, sessionMaxMs, leaderlessMs } = timeouts;
  const hasZookeeper = backend.some(({ address }) => address.startsWith("zookeeper:"));
  const defaultMaxMs = hasZookeeper
    ? Math.max(zookeeperMs, sessionMinMs ?? 0)
    : memberLimits.timeoutMaxMs;
  return {
    timeoutMinMs: sessionMinMs ?? memberLimits.timeoutMinMs,
    timeoutMaxMs: sessionMaxMs ?? defaultMaxMs,
    leaderlessMaxMs: leaderlessMs ?? memberLimits.leaderlessMaxMs,
    streamsMax: limits.streamsMax ?? memberLimits.streamsMax,
    writesMax: limits.writesMax ?? memberLimits.writesMax,
    writeBytesMax: limits.writeBytesMax ?? memberLimits.writeBytesMax,
    snapshotEntries: limits.snapshotEntries ?? memberLimits.snapshotEntries,
    keptEntries: limits.keptEntries ?? memberLimits.keptEntries,
    verifyPauseMs: memberLimits.verifyPauseMs,
    callers: limits.callers,
    admission: { ...limits.admission, answerBytes: answerBudgetBytes() },
  };
}

/** All nodes listed in a configuration, without duplicates. */
export function topologyOf(config: NodeConfig): readonly TopologyNode[] {
  const { cluster, global, groups = {}, regions, edges } = config;
  const members: readonly (Member & Pick<NodeConfig, "memberOf">)[] = [
    ...cluster.map((member) => ({ ...member, memberOf: config.memberOf })),
    ...global,
    ...Object.entries(groups).flatMap(([memberOf, all]) => all.map((it) => ({ ...it, memberOf }))),
    ...Object.values(regions).flat(),
    ...edges,
  ];
  const nodes = new Map<string, TopologyNode>();
  for (const { node, region, role, group = "", address, addressFrom, memberOf } of members) {
    nodes.set(node, {
      node,
      region,
      role,
      group,
      address: node === config.node ? config.advertise : address,
      addressFrom,
      cluster: clusterOf({ role, region, memberOf }),
    });
  }
  return [...nodes.values()];
}
