import type { Configuration, VoterGroup } from "@meridian/consensus";
import { memberLimits } from "@meridian/replica";
import type { TopologyNode } from "@meridian/serving";
import { connectionAccount } from "@meridian/transport";
import { globalCluster } from "@meridian/tree";

import type { Member, NodeConfig } from "../config/node-config.ts";
import { clusterOf, tierOf } from "../config/role.ts";
import type { MemberPlace } from "../data/member-data.ts";
import { clientBudgets } from "./memory-budget.ts";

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
    admission: {
      ...limits.admission,
      ...clientBudgets(),
      connectionsMax: () => connectionAccount.clientsMax,
    },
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
