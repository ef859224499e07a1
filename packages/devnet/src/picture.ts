import { tierOf, type Role, type TierName } from "@meridian/server/topology";

import type { SystemName } from "./backends/systems.ts";
import { nearWitnesses, type Witnesses } from "./witnesses.ts";

/** A node of the platform, before it has an address. */
export interface PlannedNode {
  readonly name: string;
  readonly region: string;
  readonly tier: TierName;
  readonly role: Role;
  /** Voter group. Set only in groups, such as the global tier. */
  readonly group: string | undefined;
  /** The node's group, unless that is the global tier. */
  readonly memberOf?: string;
}

/**
 * The size and process layout of a local platform. `compact` runs seven regions with one process
 * per site or point of presence, and `full` with one per node. `small` runs one region inside the
 * `meridian dev` process. `backends` runs three small regions on etcd, ZooKeeper and Consul.
 * `groups` runs four small regions with a group on each side of the Atlantic.
 */
export type Profile = "compact" | "full" | "small" | "backends" | "groups";

/** The nodes of a platform, and the processes that host them. */
export interface Picture {
  /** Region names in display order. */
  readonly regions: readonly string[];
  readonly nodes: readonly PlannedNode[];
  readonly processes: readonly PlannedProcess[];
  readonly backends: readonly PlannedBackend[];
}

/** A region that keeps part of its tree in another system. */
export interface PlannedBackend {
  readonly region: string;
  readonly system: SystemName;
}

/** Nodes that share a process. */
export interface PlannedProcess {
  readonly name: string;
  readonly region: string;
  readonly nodes: readonly PlannedNode[];
}

/** All regions of the seven-region platform, in display order. */
export const regions: readonly string[] = [
  "us-east",
  "eu-central",
  "us-central",
  "us-west",
  "eu-west",
  "apac",
  "sa-east",
];

/** Regions with a regional cluster and a point of presence. */
const regionalRegions: readonly string[] = ["us-west", "us-central", "eu-west", "apac", "sa-east"];

/** The only region of a small platform. */
const smallRegion = "local";

const votersPerFullGroup = 5;
const votersPerRegion = 3;

/** Options that vary between platforms of the same profile. */
export interface PictureChoices {
  /** Number of voters in the region of a small platform. */
  readonly smallVoters?: number | undefined;
  readonly witnesses?: Witnesses | undefined;
}

/** Plans the regions, nodes and processes of a profile. */
export function pictureOf(
  profile: Profile,
  { smallVoters = votersPerRegion, witnesses }: PictureChoices = {},
): Picture {
  if (profile === "backends") return backendsPicture();
  if (profile === "groups") return groupsPicture();
  if (profile !== "small") {
    const nodes = plannedNodes(witnesses);
    return { regions, nodes, processes: plannedProcesses(nodes, profile), backends: [] };
  }
  const nodes = count(smallVoters, (number) => {
    return node(`${smallRegion}-${number}`, smallRegion, "regional-voter");
  });
  const processes = plannedProcesses(nodes, profile);
  return { regions: [smallRegion], nodes, processes, backends: [] };
}

/**
 * Plans three regions with one voter and one backend each, and a minimal global tier. The node
 * names are unique to this profile, so that different profiles can reuse one data directory.
 */
function backendsPicture(): Picture {
  const backends: readonly PlannedBackend[] = [
    { region: "us-west", system: "etcd" },
    { region: "eu-west", system: "zookeeper" },
    { region: "apac", system: "consul" },
  ];
  const names = backends.map(({ region }) => region);
  const nodes = [
    ...names.map((region) => node(`${region}-voter`, region, "regional-voter")),
    node("us-west-global", "us-west", "global-voter", "primary"),
    node("eu-west-global", "eu-west", "global-voter", "secondary"),
    node("apac-witness", "apac", "witness", "witness"),
  ];
  return { regions: names, nodes, processes: plannedProcesses(nodes, "backends"), backends };
}

/** Plans four regions of one voter, a minimal global tier and two groups, with unique names too. */
function groupsPicture(): Picture {
  const names = ["us-east", "us-central", "eu-west", "eu-central"];
  const group = (name: string, primary: string, secondary: string, witness: string) => [
    node(`${primary}-${name}`, primary, "global-voter", "primary"),
    node(`${secondary}-${name}`, secondary, "global-voter", "secondary"),
    node(`${witness}-${name}-witness`, witness, "witness", "witness"),
  ];
  const further = (...plan: Parameters<typeof group>) =>
    group(...plan).map((member) => ({ ...member, memberOf: plan[0] }));
  const nodes = [
    ...names.map((region) => node(`${region}-member`, region, "regional-voter")),
    ...group("global", "us-east", "eu-central", "us-central"),
    ...further("america", "us-central", "us-east", "eu-west"),
    ...further("europe", "eu-west", "eu-central", "us-east"),
  ];
  return { regions: names, nodes, processes: plannedProcesses(nodes, "groups"), backends: [] };
}

/** The prefix of each group's zone, by group. */
export function groupZonesOf(nodes: readonly PlannedNode[]): Readonly<Record<string, string>> {
  const groups = nodes.flatMap(({ memberOf }) => memberOf ?? []);
  return Object.fromEntries(groups.map((name) => [name, `/${name}`]));
}

/**
 * Plans the full platform: a global primary and secondary of five voters each, and three witnesses.
 * Each of five regions has a regional cluster of three voters and an observer, and an edge.
 */
export function plannedNodes(witnesses: Witnesses = nearWitnesses): readonly PlannedNode[] {
  return [
    ...count(votersPerFullGroup, (number) =>
      node(`us-east-global-${number}`, "us-east", "global-voter", "primary"),
    ),
    ...count(votersPerFullGroup, (number) =>
      node(`eu-central-global-${number}`, "eu-central", "global-voter", "secondary"),
    ),
    ...regionalRegions.flatMap((region) => [
      ...count(votersPerRegion, (number) => node(`${region}-${number}`, region, "regional-voter")),
      node(`${region}-observer`, region, "regional-observer"),
      node(`${region}-edge`, region, "edge"),
    ]),
    ...witnesses.map(([name, region]) => node(name, region, "witness", "witness")),
  ];
}

/** Assigns nodes to processes. Each edge has its own process, so that it can fail alone. */
export function plannedProcesses(
  nodes: readonly PlannedNode[],
  profile: Profile,
): readonly PlannedProcess[] {
  if (profile === "full" || profile === "small") {
    return nodes.map((each) => ({ name: each.name, region: each.region, nodes: [each] }));
  }
  const processes = new Map<string, { region: string; nodes: PlannedNode[] }>();
  for (const each of nodes) {
    const name = each.tier === "edge" ? `${each.region}-pop` : `${each.region}-site`;
    const site = processes.get(name) ?? { region: each.region, nodes: [] };
    site.nodes.push(each);
    processes.set(name, site);
  }
  return [...processes].map(([name, site]) => ({ name, ...site }));
}

function count<T>(upTo: number, make: (number: number) => T): readonly T[] {
  return Array.from({ length: upTo }, (_, index) => make(index + 1));
}

function node(name: string, region: string, role: Role, group?: string): PlannedNode {
  return { name, region, tier: tierOf(role), role, group };
}
