import {
  type BackendRoot,
  backendRoots,
  type ClusterHealth,
  type Finding,
  type FleetHealth,
  fleetHealth,
  type FleetStatus,
  isGroup,
  type Judgement,
  type Margin,
  marginOf,
  type Membership,
  type NodeHealth,
  type NodeView,
  type StoreHealth,
  type ZoneHealth,
} from "@meridian/admin";
import { diskFreeBytesOf, type NodeUsage, type NodeVitals } from "./history.ts";
import { alarmsOf, type RatedAlarm, type RegionRow, regionRow } from "./region-health.ts";
import { type CopyMatrix, copyMatrix, type ExpectedLoss, expectedLosses } from "./replication.ts";

/** A one-sentence summary of the platform's state, and its severity. */
interface Headline {
  readonly level: "good" | "warning" | "bad" | "unknown";
  readonly sentence: string;
}

/** A row of the cluster table. */
interface ClusterRow extends Omit<Margin, "survives">, ClusterHealth {
  readonly survives: Margin["survives"] | "not known";
  readonly isGroup: boolean;
  readonly leaderRegion: string;
  readonly term: number;
  readonly commitIndex: number;
  readonly up: number;
  readonly members: number;
  readonly sessions: number;
}

/** A row of the node table. A node that did not respond has no `report`, and numbers of 0. */
export interface NodeRow extends Judgement {
  readonly name: string;
  readonly region: string;
  readonly cluster: string;
  readonly role: string;
  readonly group: string;
  readonly address: string;
  /** The Raft state, such as leader or follower, or else "down" if that is proven, or "unknown". */
  readonly state: string;
  /** Why the node did not respond. */
  readonly error: string | undefined;
  readonly connections: number;
  readonly watches: number;
  readonly memoryBytes: number;
  readonly loopDelayMs: number;
  readonly report: NodeReport | undefined;
}

/** The details on a node's page. A value that the node does not report is undefined. */
export interface NodeReport {
  readonly version: string;
  readonly uptimeMs: number;
  readonly alarms: readonly RatedAlarm[];
  readonly leader: string;
  readonly term: number;
  readonly appliedIndex: number;
  readonly znodes: number;
  readonly diskFreeBytes: number | undefined;
  readonly errors: NodeVitals["errors"] | undefined;
}

/** A snapshot of everything that the page shows. */
export interface View extends Headline {
  readonly atMs: number;
  /** The texts of `findings`. */
  readonly problems: readonly string[];
  readonly findings: readonly Finding[];
  /** The zones whose owner is lost, each with its repair. Undefined without a zone table. */
  readonly stranded: readonly ZoneHealth[] | undefined;
  /** The stores, by name. Undefined if no node reports on stores. */
  readonly stores: readonly StoreHealth[] | undefined;
  readonly clusters: readonly ClusterRow[];
  readonly backends: readonly BackendRoot[];
  /** Undefined if no continuous backup has reported. */
  readonly backups: FleetHealth["backups"];
  readonly regions: readonly RegionRow[];
  readonly copies: CopyMatrix;
  readonly losses: readonly ExpectedLoss[];
  readonly nodes: readonly NodeRow[];
  /** Whether another region could take over the global tier without loss. */
  readonly failoverReady: boolean;
  /** The voter group that holds leadership of the global tier: "" if none, undefined if unknown. */
  readonly heldBy: string | undefined;
}

/** The data that a poll collects in addition to the status of the nodes. */
export interface Readings {
  readonly usages?: ReadonlyMap<string, NodeUsage>;
  readonly membership?: Membership | undefined;
}

/** Builds the view from a fleet status polled at `atMs`. */
export function viewOf(fleet: FleetStatus, atMs: number, readings: Readings = {}): View {
  const { usages, membership } = readings;
  const health = fleetHealth(fleet);
  const regions = [...new Set(fleet.nodes.map(({ region }) => region))];
  return {
    ...(outageOf(health) ?? headlineOf(health)),
    atMs,
    problems: health.findings.map(({ text }) => text),
    findings: health.findings,
    stranded: health.zones?.filter(({ isStranded }) => isStranded),
    clusters: health.clusters.flatMap((judged) => clusterRow(judged, fleet, health, membership)),
    stores: health.stores,
    backends: backendRoots(fleet),
    backups: health.backups,
    regions: regions.map((region) => regionRow(region, fleet, health)),
    copies: copyMatrix(fleet, health),
    losses: expectedLosses(fleet, health),
    nodes: fleet.nodes.flatMap((node, at) => {
      const judged = health.nodes[at];
      return judged === undefined ? [] : [nodeRow(node, judged, usages?.get(node.node))];
    }),
    failoverReady: health.failover?.verdict === "good",
    heldBy: membership?.heldBy,
  };
}

/** Marks a view that a later poll could not confirm. */
export function outdated(view: View): View {
  const sentence = "The state of the platform is not known.";
  return { ...view, level: "unknown", sentence, failoverReady: false };
}

/** Names the clusters that are not known to accept writes. Undefined if all of them do. */
function outageOf({ clusters, zones = [] }: FleetHealth): Headline | undefined {
  if (clusters.every(({ verdict }) => verdict === "good")) return undefined;
  const told = (state: ClusterHealth["state"], say: (names: string) => string): string[] => {
    const names = clusters.flatMap((it) => (it.state === state ? it.name : []));
    return names.length === 0 ? [] : [say(names.join(", "))];
  };
  const count = zones.filter(({ isStranded }) => isStranded).length;
  const sentences = [
    ...told("down", (names) => `Writes are unavailable in ${names}: no member runs.`),
    ...told("leaderless", (names) => `Writes are unavailable in ${names}: no leader.`),
    ...clusters.flatMap((it) => (it.state === "refusing" ? `${it.reason}.` : [])),
    ...told("unknown", (names) => `It is not known whether writes succeed in ${names}.`),
    ...(count === 0 ? [] : [`${count} ${count === 1 ? "zone is" : "zones are"} stranded.`]),
  ];
  const isBad = count > 0 || clusters.some(({ verdict }) => verdict === "bad");
  return { level: isBad ? "bad" : "unknown", sentence: sentences.join(" ") };
}

/** Sums up a platform whose clusters all accept writes. The findings have the details. */
function headlineOf(health: FleetHealth): Headline {
  const { verdict, reason, nodes, findings, stores = [] } = health;
  const zone = findings.find((it) => it.kind === "zone" && it.verdict === "bad");
  if (zone !== undefined) return { level: "bad", sentence: `All clusters run, but ${zone.text}.` };
  const alarmed = stores.filter(({ alarms }) => alarms.length > 0);
  const trouble = troubleOf(health);
  if (alarmed.length > 0) {
    const level = alarmed.some((it) => it.verdict === "bad") ? "bad" : "warning";
    const more = trouble === "" ? "" : `, and ${trouble}`;
    return { level, sentence: `All clusters run, but ${alarmedText(alarmed)}${more}.` };
  }
  if (trouble === "" && reason === "") return calmHeadline(nodes.length, stores);
  const level = verdict === "unknown" ? verdict : "warning";
  return { level, sentence: `All clusters accept writes, but ${trouble || reason}.` };
}

/** Counts the silent nodes, or else the findings that are not about stores; "" if none. */
function troubleOf({ nodes, findings }: FleetHealth): string {
  const absent = nodes.filter(({ presence }) => presence !== "up").length;
  if (absent > 0)
    return `${absent} of ${nodes.length} nodes ${absent === 1 ? "is" : "are"} not responding`;
  const count = findings.filter(({ kind }) => kind !== "store").length;
  if (count === 0) return "";
  return `the platform has ${count === 1 ? "a problem" : `${count} problems`}`;
}

/** Sums up a platform without findings. */
function calmHeadline(nodes: number, stores: readonly StoreHealth[]): Headline {
  const all = nodes === 1 ? "The node is" : `All ${nodes} nodes are`;
  if (stores.length === 0)
    return { level: "good", sentence: `${all} up, and every cluster accepts writes.` };
  const unknown = stores.filter((it) => it.verdict !== "good").length;
  if (unknown > 0) {
    const some = unknown === 1 ? "a store" : `${unknown} stores`;
    return { level: "unknown", sentence: `${all} up, but the health of ${some} is not known.` };
  }
  const healthy = stores.length === 1 ? "the store is" : `all ${stores.length} stores are`;
  return { level: "good", sentence: `${all} up, and ${healthy} healthy.` };
}

function alarmedText(stores: readonly StoreHealth[]): string {
  const name = stores[0]?.name;
  return stores.length === 1 ? `store ${name} has an alarm` : `${stores.length} stores have alarms`;
}

function clusterRow(
  judged: ClusterHealth,
  { clusters, nodes: views }: FleetStatus,
  { nodes }: FleetHealth,
  membership: Membership | undefined,
): readonly ClusterRow[] {
  const cluster = clusters[judged.name];
  if (cluster === undefined) return [];
  const { name, term, commitIndex, members, sessions } = cluster;
  const isGlobal = name === "global";
  const { heldBy = "" } = views.find(({ node }) => node === judged.leader)?.status ?? {};
  const own = isGlobal ? membership : { heldBy, members: [] };
  const { survives, warning } = marginOf(cluster, nodes, own);
  // A hold narrows the margin of the global tier, and only its membership tells of one.
  const isKnown = judged.state !== "unknown" && !(isGlobal && membership === undefined);
  const margin = { survives: isKnown ? survives : "not known", warning } as const;
  const up = members.filter(({ isReachable }) => isReachable).length;
  const leaderRegion = judged.leader === "" ? "" : cluster.leaderRegion;
  const counts = { term, commitIndex, up, members: members.length, sessions };
  return [{ ...judged, isGroup: isGroup(cluster), leaderRegion, ...counts, ...margin }];
}

function nodeRow(view: NodeView, judged: NodeHealth, usage: NodeUsage | undefined): NodeRow {
  const { node: name, region, cluster, role, group, address, status, error } = view;
  const { verdict, reason, presence } = judged;
  const told = { verdict, reason, error: error?.description };
  const place = { name, region, cluster, role, group, address, ...told };
  if (status === undefined) {
    const numbers = { connections: 0, watches: 0, memoryBytes: 0, loopDelayMs: 0 };
    const state = presence === "down" ? presence : "unknown";
    return { ...place, ...numbers, state, report: undefined };
  }
  const { state, connections, watches, memoryBytes, loopDelayP99Us } = status;
  const alarms = alarmsOf(judged, status);
  const { version, uptimeMs, leader, term, appliedIndex, znodes } = status;
  const vitals = { diskFreeBytes: diskFreeBytesOf(usage), errors: usage?.vitals?.errors };
  const report = { version, uptimeMs, alarms, leader, term, appliedIndex, znodes, ...vitals };
  const loopDelayMs = loopDelayP99Us / 1000;
  return { ...place, state, connections, watches, memoryBytes, loopDelayMs, report };
}
