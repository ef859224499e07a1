import {
  type Encodable,
  type IStatusResponse,
  MeridianError,
  StatusResponse,
  TopologyResponse,
} from "@meridian/wire";

import { clusterStatuses } from "../src/cluster-status.ts";
import type { FleetStatus } from "../src/fleet-status.ts";
import type { NodeView } from "../src/node-view.ts";

/** Fields of a node's status. */
export type Said = Encodable<IStatusResponse>;

/** The differences from a healthy platform. Keys and lists are prefixes of node names. */
export interface Faults {
  /** Adds the groups eu (u1 to u3, laid out as the global tier) and jobs (j1), each with a zone. */
  readonly hasGroups?: boolean;
  /** Nodes whose machines refuse the connection. */
  readonly killed?: readonly string[];
  /** Nodes that do not respond in time. */
  readonly silent?: readonly string[];
  /** Members that their leader does not hear. */
  readonly unheard?: readonly string[];
  /** Mirrors that are 40 s old, as "holder<origin". Either side may be "*". */
  readonly stale?: readonly string[];
  readonly said?: Readonly<Record<string, Said>>;
}

const regions = ["a", "b", "c"];
const places = [
  { node: "g1", region: "a", role: "global-voter", group: "primary", cluster: "global" },
  { node: "g2", region: "b", role: "global-voter", group: "secondary", cluster: "global" },
  { node: "g3", region: "c", role: "witness", group: "witness", cluster: "global" },
  ...["a1", "a2", "a3", "b1", "c1"].map((node) => {
    const region = node.slice(0, 1);
    return { node, region, role: "regional-voter", group: "", cluster: region };
  }),
  { node: "e1", region: "a", role: "edge", group: "", cluster: "a" },
];
const groupPlaces = [
  ...places.slice(0, 3).map((place, at) => ({ ...place, node: `u${at + 1}`, cluster: "eu" })),
  { node: "j1", region: "a", role: "global-voter", group: "primary", cluster: "jobs" },
];
const groups = ["eu", "jobs"];
const { zones } = TopologyResponse.decode(
  TopologyResponse.encode({
    zones: [
      { prefix: "/", consistency: "strict" },
      { prefix: "/{region}", consistency: "regional", home: "{region}" },
      { prefix: "/kept", consistency: "regional", home: "b", residency: ["b"] },
      { prefix: "/safe", consistency: "regional", home: "c", acks: "1" },
      { prefix: "/shared", consistency: "eventual" },
      ...groups.map((home) => ({
        prefix: `/${home}`,
        consistency: "strict",
        home,
        replicate: ["none"],
      })),
    ],
  }),
);

/**
 * Builds one poll of a platform: a global tier (g1 to g3), the regions a (a1 to a3), b and c, and
 * an edge of a (e1). The first member of each cluster leads it.
 */
export function polledFleet(faults: Faults = {}): FleetStatus {
  const nodes = [...places, ...(faults.hasGroups ? groupPlaces : [])].map((place): NodeView => {
    const known = { ...place, address: `${place.node}:1` };
    const failure = isIn(faults.killed, place.node)
      ? new MeridianError("REGION_UNAVAILABLE", "no connection to x:1: connection refused")
      : new MeridianError("DEADLINE", "no response before the deadline");
    return isIn([...(faults.killed ?? []), ...(faults.silent ?? [])], place.node)
      ? { ...known, status: undefined, error: failure }
      : { ...known, status: statusOf(place, faults), error: undefined };
  });
  const clusters = clusterStatuses(nodes);
  const unreachable = nodes.flatMap(({ node, status }) => (status === undefined ? [node] : []));
  const failoverReady = clusters["global"]?.failoverReady ?? false;
  const listed = zones.filter(({ home }) => faults.hasGroups || !groups.includes(home));
  return { nodes, clusters, unreachable, failoverReady, zones: listed };
}

function statusOf(place: (typeof places)[number], faults: Faults): IStatusResponse {
  const { node, cluster, role } = place;
  const members = [...places, ...groupPlaces].filter(
    (it) => it.cluster === cluster && it.role !== "edge",
  );
  const leader = members[0]?.node ?? "";
  const followed = regions.includes(cluster)
    ? [...regions, ...(faults.hasGroups ? groups : [])]
    : [];
  const origins = ["global", ...followed].filter((it) => it !== cluster);
  const changes = Object.entries(faults.said ?? {}).filter(([prefix]) => node.startsWith(prefix));
  const healthy: Said = {
    ...place,
    ...(role === "edge" ? { state: "edge" } : { leader, term: 1, state: "follower" }),
    ...(node === leader && { state: "leader" }),
    partitionState: role === "regional-voter" ? "CONNECTED" : "",
    mirrors: origins.map((origin) => {
      const names = [`${cluster}<${origin}`, `*<${origin}`, `${cluster}<*`];
      const isStale = names.some((name) => faults.stale?.includes(name));
      return { origin, index: 90, stalenessMs: isStale ? 40_000 : 300 };
    }),
    commitIndex: 100,
    appliedIndex: 100,
    znodes: 9,
    ageMs: 300,
    uptimeMs: 60_000,
  };
  const said = changes.reduce<Said>((all, [, change]) => ({ ...all, ...change }), healthy);
  const others = members.filter((it) => it.node !== node && said.state === "leader");
  const progress = others.map((it) => {
    return { node: it.node, matchIndex: 100, active: !isIn(faults.unheard, it.node) };
  });
  const failoverReady = progress.length > 0 && progress.every(({ active }) => active);
  return StatusResponse.decode(
    StatusResponse.encode({ members: progress, failoverReady, ...said }),
  );
}

function isIn(prefixes: readonly string[] | undefined, node: string): boolean {
  return prefixes?.some((prefix) => node.startsWith(prefix)) === true;
}
