import {
  type ClusterHealth,
  type FleetHealth,
  type FleetStatus,
  isGroup,
  isInService,
  isQuorum,
  type Judgement,
  votersOf,
} from "@meridian/admin";

/**
 * A region's mirror of a cluster: staleness (ms), entries behind (null if not known), round trip
 * (ms), connected.
 */
export type CopyCell = readonly [
  ageMs: number,
  behind: number | null,
  roundTripMs: number,
  isConnected: 0 | 1,
];

/** The staleness of each region's copies: one row per region, one column per origin. */
export interface CopyMatrix {
  /** The mirrored clusters. */
  readonly origins: readonly string[];
  readonly rows: readonly {
    readonly region: string;
    /** One cell per origin, or null if the age of that mirror is not known. */
    readonly cells: readonly (CopyCell | null)[];
    /** The health of each cell's mirror, or null if the region keeps none of that origin. */
    readonly judgements: readonly (Judgement | null)[];
  }[];
}

/** The data that a cluster would lose if its region failed permanently now. */
export interface ExpectedLoss {
  readonly cluster: string;
  /** Upper bound on the log entries lost, or undefined if it is not known. */
  readonly entries: number | undefined;
  /** Upper bound on the window of lost writes in milliseconds, or undefined if it is not known. */
  readonly ageMs: number | undefined;
  /** Why `entries` is not known; otherwise "". */
  readonly reason: string;
  /** The zones that would be lost whole, because no other region may hold them. */
  readonly whole: readonly string[];
}

/** Builds the matrix of mirrors by region and origin. */
export function copyMatrix(fleet: FleetStatus, { clusters, mirrors }: FleetHealth): CopyMatrix {
  const origins = clusters.map(({ name }) => name);
  const rows = clusters.flatMap(({ name: region, leader }) => {
    if (isGroup(fleet.clusters[region])) return [];
    const own = origins.map((origin) => {
      return mirrors.find((it) => it.region === region && it.origin === origin);
    });
    // Only the leader has a connection to the origin.
    const links = fleet.nodes.find(({ node }) => node === leader)?.status?.mirrors;
    const cells = own.map((mirror): CopyCell | null => {
      if (mirror?.ageMs === undefined) return null;
      const link = links?.find(({ origin }) => origin === mirror.origin);
      return [mirror.ageMs, mirror.behind ?? null, link?.roundTripMs ?? 0, link?.connected ? 1 : 0];
    });
    const judgements = own.map((it) => (it ? { verdict: it.verdict, reason: it.reason } : null));
    return [{ region, cells, judgements }];
  });
  return { origins, rows };
}

/** Returns the expected data loss of each cluster. */
export function expectedLosses(fleet: FleetStatus, health: FleetHealth): readonly ExpectedLoss[] {
  return health.clusters.map((judged): ExpectedLoss => {
    const { name: cluster, leader } = judged;
    const known = { cluster, reason: "", whole: zonesOnlyIn(cluster, fleet) };
    const fatal = fatalRegions(judged, fleet, health);
    if (fatal.length === 0) return { ...known, entries: 0, ageMs: 0 };
    // A region follows a group even if it stores none of the group's zones.
    const sites = new Set(fleet.clusters[cluster]?.members.map(({ region }) => region));
    const bare = unmirroredZones(cluster, sites, fleet);
    if (bare.length > 0) {
      const reason = `no other region mirrors ${bare.join(", ")}`;
      const whole = sites.size === 1 ? bare : [];
      return { cluster, reason, whole, entries: undefined, ageMs: undefined };
    }
    const copies = health.mirrors.filter(({ origin, region }) => {
      return origin === cluster && !isGroup(fleet.clusters[region]);
    });
    // Each zone has only the copies of the regions that store it, and that outlast the failure.
    const choices = holdersOf(cluster, known.whole, fleet).flatMap((holds) => {
      return fatal.map((lost) => copies.filter(({ region }) => region !== lost && holds(region)));
    });
    const entries = worstOfBest(choices.map((each) => each.map(({ behind }) => behind)));
    const ageMs = worstOfBest(choices.map((each) => each.map((copy) => copy.ageMs)));
    if (entries !== undefined) return { ...known, entries, ageMs };
    const reason = leader === "" ? judged.reason : `no other region reports a mirror of ${cluster}`;
    return { ...known, entries, ageMs, reason };
  });
}

/** The highest of the lists' lowest values; undefined if a list has no value. */
function worstOfBest(lists: readonly (readonly (number | undefined)[])[]): number | undefined {
  const worst = Math.max(...lists.map((list) => Math.min(...list.map((it) => it ?? Infinity))));
  return worst === Infinity ? undefined : worst;
}

/** For a cluster's log, and each zone that it writes but those in `whole`: the regions with it. */
function holdersOf(
  cluster: string,
  whole: readonly string[],
  { zones = [], clusters }: FleetStatus,
): readonly ((region: string) => boolean)[] {
  const fill = (text: string): string => text.replaceAll("{region}", cluster);
  const allows = (list: readonly string[], region: string): boolean =>
    list.length === 0 || list.includes("all") || list.map(fill).includes(region);
  const own = zones.filter(({ prefix, consistency, home, residency }) => {
    if (isGroup(clusters[cluster]))
      return consistency === "strict" && (home || "global") === cluster;
    if (whole.includes(fill(prefix))) return false;
    return consistency === "eventual" ? allows(residency, cluster) : fill(home) === cluster;
  });
  const tests = own.map(({ consistency, home, residency, replicate }) => (region: string) => {
    const isInGroup = consistency === "strict" && home !== "";
    return allows(residency, region) && (!isInGroup || allows(replicate, region));
  });
  return [() => true, ...tests];
}

/** The zones of a group that no region outside its sites stores. */
function unmirroredZones(group: string, sites: ReadonlySet<string>, { zones = [] }: FleetStatus) {
  const isInside = (regions: readonly string[]): boolean =>
    regions.length > 0 && regions.every((region) => region === "none" || sites.has(region));
  return zones
    .filter(({ consistency, home }) => consistency === "strict" && home === group)
    .filter(({ replicate, residency }) => isInside(replicate) || isInside(residency))
    .map(({ prefix }) => prefix);
}

function zonesOnlyIn(region: string, { zones = [], clusters }: FleetStatus): readonly string[] {
  if (isGroup(clusters[region])) return [];
  const fill = (text: string): string => text.replaceAll("{region}", region);
  return zones
    .filter(({ residency }) => residency.length > 0 && residency.every((it) => fill(it) === region))
    .map(({ prefix }) => fill(prefix));
}

/** The regions whose failure could leave an acknowledged write on no voter in service. */
function fatalRegions(
  { name }: ClusterHealth,
  fleet: FleetStatus,
  { nodes }: FleetHealth,
): readonly string[] {
  const cluster = fleet.clusters[name];
  const voters = cluster === undefined ? [] : votersOf(cluster);
  const out = new Set(nodes.flatMap((it) => (isInService(it, cluster) ? [] : it.node)));
  const hasAll = (region: string): boolean => {
    return isQuorum(voters, (voter) => voter.region === region || out.has(voter.node));
  };
  return voters.length === 0 ? [name] : [...new Set(voters.map((it) => it.region))].filter(hasAll);
}
