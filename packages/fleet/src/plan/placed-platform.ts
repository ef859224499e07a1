import {
  fleetHealth,
  type FleetStatus,
  isGroupMember,
  isInService,
  type NodeView,
} from "@meridian/admin";
import { failoverTimeouts } from "@meridian/global";
import { timingOf } from "@meridian/server/config";
import { clusterOf, defaultZones, zonesOwnedBy } from "@meridian/server/topology";
import type { IZone } from "@meridian/wire";

import type { FleetAccess } from "../access.ts";
import { nodeConfig, readFleet } from "../deployment/fleet.ts";
import { roundTripMs } from "../wan/round-trip-times.ts";
import { roundTripTimesOf } from "../wan/table.ts";
import { runningDoors, withDeclaredStores } from "./placed-stores.ts";
import { groupNames, type PlacedPlatform } from "./platform-model.ts";

/** A platform model and the assumptions behind it. */
export interface FoundPlatform {
  readonly platform: PlacedPlatform;
  readonly assumptions: readonly string[];
  /** What is wrong already, one sentence each. */
  readonly problems: readonly string[];
  /** What could not be determined, one sentence each. */
  readonly unknown: readonly string[];
  /** Number of clients connected in a region, or undefined if it is not known. */
  clientsIn(region: string): number | undefined;
}

const answerMsMax = 2_000;

/** Builds a platform model from a fleet file. */
export function platformOfFile(file: string, wan: string): FoundPlatform {
  const fleet = readFleet(file);
  const { nodes, document } = fleet;
  const regions = [...new Set(nodes.map(({ region }) => region))];
  const times = roundTripTimesOf(wan, regions);
  const configured = nodes.map((node) => ({ node, config: nodeConfig(fleet, node.name) }));
  const config = configured.find(({ node }) => node.role.endsWith("voter"))?.config;
  const founding = document.global === undefined ? zonesOwnedBy(regions[0] ?? "") : defaultZones;
  const zones = config?.zones ?? founding;
  // A mirror follows the nearest voter.
  const sources = (cluster: string): readonly string[] => {
    const voters = nodes.filter((it) => it.role === "global-voter" && clusterOf(it) === cluster);
    return voters.length > 0 ? voters.map(({ region }) => region) : [cluster];
  };
  const platform: PlacedPlatform = {
    nodes: configured.map(({ node, config }) => {
      return { ...node, node: node.name, timeouts: failoverTimeouts(timingOf(config)) };
    }),
    zones: zones.map(({ acks = "async", ...zone }) => ({ ...zone, acks: acksOf(acks) })),
    copyAgeMs(cluster, region) {
      const ways = sources(cluster).map((from) => roundTripMs(times, from, region) ?? Infinity);
      const nearest = Math.min(...ways);
      return nearest === Infinity ? undefined : nearest;
    },
  };
  return {
    platform: withDeclaredStores(
      platform,
      fleet,
      configured.map((it) => it.config),
    ),
    assumptions: [`mirrors lag by one round trip: ${times.source}`],
    problems: [],
    unknown: [],
    clientsIn: () => undefined,
  };
}

/** Builds a model of a running platform, with its current leader, failed nodes and lag. */
export async function runningPlatform(access: FleetAccess): Promise<FoundPlatform> {
  const polled = await access.look();
  const groups = new Set(polled.nodes.flatMap((node) => groupOf(node) ?? []));
  const [doors, zones, heldBy, ...holds] = await Promise.all([
    runningDoors(access, polled),
    polled.zones ?? access.topology().then((topology) => topology.zones),
    holderOf(access, polled, "global"),
    ...[...groups].map(async (name) => [name, await holderOf(access, polled, name)] as const),
  ]);
  const found = platformOfFleet({ ...polled, zones }, heldBy, new Map(holds));
  if (typeof doors !== "string") return { ...found, platform: { ...found.platform, doors } };
  const assumed = `every store keeps a door; the doors could not be listed: ${doors}`;
  return { ...found, assumptions: [...found.assumptions, assumed] };
}

/**
 * Builds a model from a poll, as the health model judges it. `heldBy` is the voter group that holds
 * leadership: "" if none does, and undefined if that is not known. `holds` tells the same of each
 * further group.
 */
function platformOfFleet(
  fleet: FleetStatus,
  heldBy: string | undefined,
  holds: ReadonlyMap<string, string | undefined> = new Map(),
): FoundPlatform {
  const health = fleetHealth(fleet);
  const global = health.clusters.find(({ name }) => name === "global");
  const nodes = fleet.nodes.flatMap(({ node, region, role, group, cluster, status }, at) => {
    const judged = health.nodes[at];
    if (role === "removed" || role === "waiting" || judged === undefined) return [];
    const isDown = !isInService(judged, fleet.clusters[cluster]);
    const timeouts = status && { electionMs: status.electionMs, patienceMs: status.patienceMs };
    const place = { node, region, group, timeouts, memberOf: groupOf({ role, cluster }) };
    return [{ ...place, isDown, role: status?.state === "learner" ? "learner" : role }];
  });
  // The plan's own table tells of the zones, and no backup bears on a failover.
  const findings = health.findings.filter(({ kind, isNotice }) => {
    return !isNotice && kind !== "zone" && kind !== "backup";
  });
  const texts = (wanted: string) =>
    findings.flatMap((it) => (it.verdict === wanted ? it.text : []));
  const leadOf = (cluster: string, holder: string | undefined) => {
    const { leader } = health.clusters.find(({ name }) => name === cluster) ?? {};
    const { region } = fleet.nodes.find(({ node }) => node === leader) ?? {};
    return { leader: region, heldBy: holder || undefined };
  };
  const groups = groupNames(nodes);
  const untold = [
    ...(global !== undefined && heldBy === undefined ? [global.name] : []),
    ...groups.filter((name) => holds.get(name) === undefined),
  ].map((it) => `no ${it} voter told whether leadership is held; the plan assumes that it is not`);
  return {
    platform: {
      nodes,
      zones: (fleet.zones ?? []).map(placedZone),
      ...leadOf("global", heldBy),
      groups: Object.fromEntries(groups.map((name) => [name, leadOf(name, holds.get(name))])),
      copyAgeMs: (cluster, region) => {
        return health.mirrors.find((it) => it.origin === cluster && it.region === region)?.ageMs;
      },
      isCut: (...ends) =>
        health.mirrors.some(({ origin, region, verdict }) => {
          return verdict === "bad" && ends.includes(origin) && ends.includes(region);
        }),
      verdictOn: (prefix) => health.zones?.find((it) => it.prefix === prefix)?.verdict ?? "unknown",
    },
    assumptions: [
      "mirrors keep their current replication lag",
      ...nodes.flatMap(({ node, isDown }) => {
        if (!isDown) return [];
        const state = fleet.unreachable.includes(node) ? "not responding" : "out of service";
        return [`${node} is ${state} and is treated as lost`];
      }),
    ],
    problems: texts("bad"),
    unknown: [...texts("unknown"), ...untold],
    clientsIn: (region) => {
      const own = fleet.nodes.filter((node) => node.region === region);
      if (own.some(({ status }) => status === undefined)) return undefined;
      return own.reduce((sum, { status }) => sum + (status?.connections ?? 0), 0);
    },
  };
}

/** The group of a polled node, unless that is the global tier. */
export function groupOf({ role, cluster }: Pick<NodeView, "role" | "cluster">): string | undefined {
  return isGroupMember({ role }) && cluster !== "global" ? cluster : undefined;
}

function placedZone({ residency, acks, ...zone }: IZone): PlacedPlatform["zones"][number] {
  return { ...zone, residency: residency.length === 0 ? undefined : residency, acks: acksOf(acks) };
}

function acksOf(acks: string | number): number | "all" {
  return acks === "all" ? acks : Number(acks) || 0;
}

/** Asks for the voter group that holds leadership. A hold matters most when there is no leader. */
async function holderOf(
  access: FleetAccess,
  fleet: FleetStatus,
  cluster: string,
): Promise<string | undefined> {
  const up = fleet.clusters[cluster]?.members.filter(({ isReachable }) => isReachable) ?? [];
  const [newest] = up.toSorted((a, b) => b.appliedIndex - a.appliedIndex);
  const address = fleet.nodes.find(({ node }) => node === newest?.node)?.address;
  if (address === undefined) return undefined;
  return await access
    .withChannel(address, (channel) => channel.members({ deadlineMs: answerMsMax }))
    .then(
      ({ membership }) => membership?.heldBy,
      () => undefined,
    );
}
