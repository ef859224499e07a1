import { detourAddress, type Encodable, type ITopologyResponse, Tier } from "@meridian/wire";
import { globalCluster } from "@meridian/zones";
import { ReportedZones } from "./reported-zones.ts";
import type { Destination, Vantage } from "./route.ts";

/** A node that serves clients, and its address for this client. */
export interface Place {
  readonly node: string;
  readonly region: string;
  readonly cluster: string;
  /** The node's role in the topology, such as "regional-observer" or "edge". */
  readonly role: string;
  /** Address (host:port) for callers in the client's region. */
  readonly address: string;
}

/** The platform's regions, grouped by the roles of their nodes. */
export interface Sites {
  /** Regions with at least one node. */
  readonly all: readonly string[];
  /** Regions that store the log of the strict zones, including regions with witnesses. */
  readonly global: readonly string[];
  /** Names of the groups. */
  readonly groups: readonly string[];
  /** Regions with their own cluster. */
  readonly regional: readonly string[];
}

/** A topology response, or a handwritten equivalent. Missing fields have their default values. */
export type TopologySnapshot = Encodable<ITopologyResponse>;

/** The nodes, regions and zones of the platform, as last reported. */
export class Directory implements Vantage {
  /**
   * The nearest region with a cluster: the caller's own, or a substitute if the caller's region has
   * no cluster.
   */
  readonly region: string;
  /** The regions that have their own cluster. */
  readonly regions: readonly string[];
  /** The groups, the global tier first. */
  readonly groups: readonly string[];
  /** The zone table, which maps each path to its policy. */
  readonly zones: ReportedZones;
  /** The version of that table. A handwritten topology has none. */
  readonly zonesVersion: number | undefined;
  /** The regions, grouped by the roles of their nodes. */
  readonly sites: Sites;
  /** The caller's own region, which may have no cluster. */
  readonly callerRegion: string;
  /** The witnesses of the global tier. They report their status, but have no data or zones. */
  readonly witnesses: readonly Place[];
  readonly #places = new Map<string, Place>();
  readonly #edges: readonly Place[];
  readonly #detours: TopologySnapshot["detours"];

  /**
   * `order` returns a random number in [0, 1) per call. It shuffles equivalent nodes, so that
   * clients are spread across them.
   */
  constructor(topology: TopologySnapshot, callerRegion: string, order: () => number) {
    this.callerRegion = callerRegion;
    this.zones = new ReportedZones(topology.zones ?? []);
    this.zonesVersion = topology.zonesVersion;
    const edges: Place[] = [];
    const witnesses: Place[] = [];
    for (const node of shuffle(topology.nodes ?? [], order)) {
      const place = {
        node: node.node ?? "",
        region: node.region ?? "",
        cluster: node.cluster ?? "",
        role: node.role ?? "",
        address: ownValue(node.addressFrom, callerRegion) ?? node.address ?? "",
      };
      if (place.address === "") continue;
      if (place.role === "witness") witnesses.push(place);
      else if (node.tier === Tier.EDGE || place.role === "edge") edges.push(place);
      else this.#places.set(place.node, place);
    }
    // A member that has just started lists the nodes before it knows the regions.
    const clusters = [...this.#places.values()].map(({ cluster }) => cluster);
    const regions = new Set([...(topology.regions ?? []), ...clusters]);
    const voters = [...this.#places.values()].filter(({ role }) => role === "global-voter");
    this.groups = [...new Set([globalCluster, ...voters.map(({ cluster }) => cluster).sort()])];
    this.regions = [...regions].filter((region) => !this.groups.includes(region) && region !== "");
    this.region = this.#nearestRegion();
    this.sites = { ...sitesOf(topology, this.regions), groups: this.groups };
    this.witnesses = witnesses.filter(({ cluster }) => cluster === globalCluster);
    this.#detours = topology.detours;
    this.#edges = this.#nearestFirst(edges);
  }

  /**
   * Nodes that can serve a destination, in order of preference. Reads prefer observers, which keeps
   * the voters free for writes. Writes prefer voters.
   */
  candidates(destination: Destination, purpose: "read" | "write" = "read"): readonly Place[] {
    switch (destination.kind) {
      case "edges":
        return this.#edges;
      case "elsewhere":
        return this.#members(
          (cluster) => !this.groups.includes(cluster) && cluster !== this.region,
          purpose,
        );
      case "cluster":
        return this.#members((cluster) => cluster === destination.cluster, purpose);
    }
  }

  /** The candidates and, for a distant cluster, one detour through each permitted region. */
  ways(destination: Destination, purpose: "read" | "write" = "read"): readonly Place[] {
    const direct = this.candidates(destination, purpose);
    const cluster = destination.kind === "cluster" ? destination.cluster : this.region;
    if (cluster === this.region || direct.length === 0) return direct;
    const { regions = [] } = this.#detours?.find((it) => it.cluster === cluster) ?? {};
    const others = [...this.#places.values()].filter((it) => it.cluster !== cluster);
    const detours = regions.flatMap((region) => {
      const via = others.find((it) => it.region === region && region !== this.callerRegion);
      if (via === undefined) return [];
      const address = detourAddress(via.address, cluster);
      return {
        node: `${cluster} by way of ${via.node}`,
        region: "",
        cluster,
        role: "detour",
        address,
      };
    });
    return [...direct, ...detours];
  }

  /** Whether a cluster of this name exists: a group or a regional one. */
  has(cluster: string): boolean {
    return this.groups.includes(cluster) || this.regions.includes(cluster);
  }

  /** The error code for an outage of a cluster. */
  outageOf(cluster: string): "GLOBAL_UNAVAILABLE" | "REGION_UNAVAILABLE" {
    return this.groups.includes(cluster) ? "GLOBAL_UNAVAILABLE" : "REGION_UNAVAILABLE";
  }

  #members(wanted: (cluster: string) => boolean, purpose: "read" | "write"): readonly Place[] {
    const members = [...this.#places.values()].filter(({ cluster }) => wanted(cluster));
    const observers = members.filter(({ role }) => role === "regional-observer");
    const voters = members.filter(({ role }) => role !== "regional-observer");
    const sorted = purpose === "read" ? [...observers, ...voters] : [...voters, ...observers];
    return this.#nearestFirst(sorted);
  }

  #nearestFirst(places: readonly Place[]): readonly Place[] {
    const own = places.filter(({ region }) => region === this.callerRegion);
    const near = places.filter(
      ({ region }) => region !== this.callerRegion && region === this.region,
    );
    const far = places.filter(
      ({ region }) => region !== this.callerRegion && region !== this.region,
    );
    return [...own, ...near, ...far];
  }

  #nearestRegion(): string {
    if (this.regions.includes(this.callerRegion)) return this.callerRegion;
    return this.regions[0] ?? this.callerRegion;
  }
}

function sitesOf({ nodes = [] }: TopologySnapshot, regional: readonly string[]) {
  const regionsOf = (wanted: typeof nodes): readonly string[] => {
    return [...new Set(wanted.map(({ region = "" }) => region))].filter((name) => name !== "");
  };
  const all = new Set([...regionsOf(nodes), ...regional]);
  const global = regionsOf(nodes.filter(({ cluster }) => cluster === globalCluster));
  return { all: [...all].sort(), global: [...global].sort(), regional };
}

function shuffle<T>(items: readonly T[], random: () => number): readonly T[] {
  return items
    .map((item) => ({ item, key: random() }))
    .sort((a, b) => a.key - b.key)
    .map(({ item }) => item);
}

function ownValue(
  record: Readonly<Record<string, string | undefined>> | undefined,
  key: string,
): string | undefined {
  return record !== undefined && Object.hasOwn(record, key) ? record[key] : undefined;
}
