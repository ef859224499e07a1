import { isIP } from "node:net";

import { addressFor, type FleetStatus, type TopologyNode } from "@meridian/admin";
import { parseAddress, type Address } from "@meridian/input";

/** The routing state of a regional cluster. */
export interface Place {
  readonly region: string;
  /** Whether the cluster has a leader, and so accepts writes as well as reads. */
  readonly isLed: boolean;
  /** Whether the region is partitioned from the others. Callers inside it still prefer it. */
  readonly isCutOff: boolean;
  /** The nodes that respond. */
  readonly nodes: readonly PlaceNode[];
}

/** A node that clients may connect to. */
export interface PlaceNode {
  readonly node: string;
  /** Returns the node's address for callers in a region. */
  addressFrom(region: string | undefined): Address | undefined;
}

/** The regions that callers can be routed to, and the distances between them. */
export interface Places {
  readonly all: readonly Place[];
  /** Returns the round-trip time between two regions, or Infinity if it is unknown. */
  readonly distanceMs: (from: string, to: string) => number;
  /** Returns the IP addresses of a node's host. */
  addressesOf(host: string): readonly string[];
}

/** Routing inputs that the fleet status does not provide. */
export interface Surroundings {
  /** Returns a fallback round-trip time for two regions that the platform has not measured. */
  readonly tableMs: (a: string, b: string) => number | undefined;
  /** Resolved IP addresses of the nodes' hosts. An IP address resolves to itself. */
  readonly hosts: ReadonlyMap<string, readonly string[]>;
}

/** Roles of nodes that hold a region's data and serve its clients. */
const serving: readonly string[] = ["regional-voter", "regional-observer"];

/** Builds the routing state from a fleet's status and its known topology. */
export function placesOf(
  { nodes, clusters }: FleetStatus,
  known: readonly TopologyNode[],
  { tableMs, hosts }: Surroundings,
): Places {
  const byName = new Map(known.map((node) => [node.node, node]));
  const measured = new Map<string, number>();
  const places = new Map<string, { isCutOff: boolean; nodes: PlaceNode[] }>();
  for (const { node, region, role, address, status } of nodes) {
    if (!serving.includes(role)) continue;
    const place = places.get(region) ?? { isCutOff: false, nodes: [] };
    places.set(region, place);
    if (status === undefined) continue;
    place.nodes.push({
      node,
      addressFrom: (from) => parseAddress(addressFor(byName.get(node) ?? { address }, from)),
    });
    if (status.state !== "leader") continue;
    place.isCutOff = status.partitionState === "ISOLATED";
    for (const { origin, roundTripMs } of status.mirrors) {
      if ((roundTripMs ?? 0) > 0) measured.set(`${region} ${origin}`, roundTripMs ?? 0);
    }
  }
  return {
    all: [...places].map(([region, place]) => {
      return { region, isLed: (clusters[region]?.leader ?? "") !== "", ...place };
    }),
    distanceMs: (from, to) => {
      if (from === to) return 0;
      const ms = measured.get(`${from} ${to}`) ?? measured.get(`${to} ${from}`);
      return ms ?? tableMs(from, to) ?? Infinity;
    },
    addressesOf: (host) => (isIP(host) === 0 ? (hosts.get(host) ?? []) : [host]),
  };
}

/**
 * Ranks the reachable regions for a caller: those with a leader come before read-only ones, and
 * nearer ones come first. A partitioned region is preferred only for its own callers.
 */
export function nearestPlaces({ all, distanceMs }: Places, caller: string): readonly Place[] {
  const rankOf = ({ region, isLed, isCutOff }: Place): number => {
    if (!isLed) return 2;
    return isCutOff && region !== caller ? 1 : 0;
  };
  const compare = (a: Place, b: Place): number => {
    const near = distanceMs(caller, a.region);
    const far = distanceMs(caller, b.region);
    if (near !== far) return near < far ? -1 : 1;
    return a.region < b.region ? -1 : 1;
  };
  return all
    .filter(({ nodes }) => nodes.length > 0)
    .toSorted((a, b) => rankOf(a) - rankOf(b) || compare(a, b));
}
