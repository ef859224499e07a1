import type { StoreHealth } from "@meridian/control/health";
import type { IBackupStatus } from "@meridian/wire";
import { isGroup } from "../cluster-status.ts";
import type { FleetStatus } from "../fleet-status.ts";
import { platformBackups } from "./backup-health.ts";
import { type ClusterHealth, clusterHealth, isQuorum, votersOf } from "./cluster-health.ts";
import { type Finding, good, groupCommand, type Judgement, judgementOf, worst } from "./finding.ts";
import { fleetFindings } from "./fleet-findings.ts";
import { stopsWithout } from "./margin.ts";
import { type MirrorHealth, mirrorHealths } from "./mirror-health.ts";
import { type NodeHealth, nodeHealth } from "./node-health.ts";
import { platformStores } from "./store-findings.ts";
import { type ZoneHealth, zoneHealths } from "./zone-health.ts";

/** Whether a group would survive the loss of its leader's region. */
interface Failover extends Judgement {
  /** If it would, the other clusters that would stop. Absent if there are none. */
  readonly stops?: readonly string[];
}

/** The health of a platform and of each of its parts. The verdict is the worst of them. */
export interface FleetHealth extends Judgement {
  /** What is wrong or not known, most severe first, each cause once. Notices come last. */
  readonly findings: readonly Finding[];
  /** Members and edges, in the order of `FleetStatus.nodes`. */
  readonly nodes: readonly NodeHealth[];
  /** The clusters that have members, "global" first. */
  readonly clusters: readonly ClusterHealth[];
  readonly mirrors: readonly MirrorHealth[];
  /** The zones, or undefined if no node supplied the zone table. */
  readonly zones: readonly ZoneHealth[] | undefined;
  /** How far each zone and store can be restored. Absent if no continuous backup has reported. */
  readonly backups?: IBackupStatus;
  /** The stores, by name. Absent unless the poll was made `withStores`, and a node reported. */
  readonly stores?: readonly StoreHealth[];
  /**
   * Whether the global tier would survive the loss of its leader's region without losing a write.
   * Undefined without a global tier. It does not affect the platform's verdict.
   */
  readonly failover: Failover | undefined;
  /** The same for each other group, by name. Absent on a platform without groups. */
  readonly groupFailovers?: Readonly<Record<string, Failover>>;
}

/** Judges a platform by one poll of its nodes. A pure function. */
export function fleetHealth(fleet: FleetStatus): FleetHealth {
  const clusters = Object.values(fleet.clusters)
    .filter(({ members }) => members.length > 0)
    .map((cluster) => clusterHealth(cluster, fleet));
  const clusterOf = (wanted: string) => clusters.find(({ name }) => name === wanted);
  const nodes = fleet.nodes.map((view) => nodeHealth(view, clusterOf(view.cluster), fleet));
  const mirrors = mirrorHealths(clusters, fleet);
  const zones = fleet.zones && zoneHealths(fleet.zones, { fleet, clusters, mirrors });
  const backups = platformBackups(fleet);
  const stores = platformStores(fleet);
  const optional = { ...(backups && { backups }), ...(stores && { stores }) };
  const parts = { nodes, clusters, mirrors, zones, ...optional };
  const findings = fleetFindings(fleet, parts);
  const global = clusterOf("global");
  const failover = global && failoverHealth(global, nodes, fleet);
  const judged = worst([judgementOf(findings), ...clusters, ...nodes, ...mirrors]);
  const groups = clusters
    .filter((it) => it !== global && isGroup(fleet.clusters[it.name]))
    .map((it) => [it.name, failoverHealth(it, nodes, fleet)] as const);
  const ofGroups = groups.length > 0 && { groupFailovers: Object.fromEntries(groups) };
  return { ...judged, findings, ...parts, failover, ...ofGroups };
}

function failoverHealth(
  { name, leader, verdict, reason, state }: ClusterHealth,
  nodes: readonly NodeHealth[],
  { clusters, nodes: views }: FleetStatus,
): Failover {
  const cluster = clusters[name];
  if (leader === "" || cluster === undefined || state === "unknown") return { verdict, reason };
  const holdAt = (led: string) => views.find(({ node }) => node === led)?.status?.heldBy ?? "";
  const heldBy = holdAt(leader);
  if (heldBy !== "") {
    const remedy = `until \`${groupCommand("release", name)}\``;
    return { verdict: "bad", reason: `site ${heldBy} holds leadership ${remedy}` };
  }
  const { leaderRegion, progress, failoverReady } = cluster;
  const voters = votersOf(cluster);
  if (name !== "global" && voters.every(({ region }) => region === leaderRegion)) {
    return { verdict: "bad", reason: `its only site is ${leaderRegion}` };
  }
  const remainsWith = (test: (health: NodeHealth) => boolean): boolean => {
    return isQuorum(voters, ({ node, region }) => {
      const isHeard = progress.some((each) => each.node === node && each.active);
      return region !== leaderRegion && isHeard && nodes.some((it) => it.node === node && test(it));
    });
  };
  if (failoverReady && remainsWith(({ isReady }) => isReady === true)) {
    const stops = Object.values(clusters)
      .filter((it) => it !== cluster && stopsWithout(leaderRegion, it, nodes, holdAt(it.leader)))
      .map((it) => it.name);
    return stops.length === 0 ? good : { ...good, stops };
  }
  const voting = `voters outside ${leaderRegion}`;
  return failoverReady && remainsWith(({ isReady }) => isReady !== false)
    ? { verdict: "unknown", reason: `too few ${voting} are responding` }
    : { verdict: "bad", reason: `too few ${voting} are up to date` };
}
