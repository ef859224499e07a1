import { globalCluster, groupOf, isInGroup, type Zone } from "@meridian/tree";
import { regionTemplate, unmatchedRegion } from "@meridian/zones";
import { isGroupMember, type TopologyNode } from "../topology.ts";

/** The regions of a platform, grouped by the roles of their nodes. */
export interface Sites {
  readonly all: readonly string[];
  /** The regions that hold the log of each group, such as the global tier. */
  readonly groups: ReadonlyMap<string, readonly string[]>;
  /** Regions with a cluster of their own. */
  readonly regional: readonly string[];
}

/**
 * Groups the regions of a platform by the roles of their nodes. `known` lists regions that have
 * their own cluster.
 */
export function sitesOf(topology: readonly TopologyNode[], known: readonly string[]): Sites {
  const where = (
    others: readonly string[],
    isMeant: (node: TopologyNode) => boolean,
  ): readonly string[] => {
    const regions = topology.filter(isMeant).map(({ region }) => region);
    return [...new Set([...others, ...regions])].sort();
  };
  const groups = [...new Set(topology.filter(isGroupMember).map(({ cluster }) => cluster))].sort();
  return {
    all: where(known, () => true),
    groups: new Map(groups.map((name) => [name, where([], ({ cluster }) => cluster === name)])),
    regional: where(known, ({ role }) => role.startsWith("regional")),
  };
}

/**
 * Why the platform's regions cannot store a zone, as a phrase for an error message; undefined if
 * they can.
 */
export function faultOfSites(zone: Zone, sites: Sites): string | undefined {
  const fault = isInGroup(zone) ? faultInGroup(zone, sites) : undefined;
  return fault ?? faultOfRegions(zone, sites) ?? faultOfGroupSites(zone, sites.groups);
}

/** The groups whose logs hold a zone's data. */
export function groupsOf(zone: Partial<Zone>, groups: Sites["groups"]): readonly string[] {
  const own = zone.consistency === "strict" ? [groupOf(zone)] : [];
  return [...own, ...(zone.copiedBy ?? [])].filter((name) => groups.has(name));
}

/** Why a zone's residency excludes a group that stores it. A witness's log holds the values too. */
export function faultOfGroupSites(
  zone: Partial<Zone>,
  groups: Sites["groups"],
): string | undefined {
  for (const group of groupsOf(zone, groups)) {
    const missing =
      groups.get(group)?.filter((site) => zone.residency?.includes(site) === false) ?? [];
    if (missing.length === 0) continue;
    const name = group === globalCluster ? "the global tier" : `group ${group}`;
    if (zone.consistency !== "strict" || group !== groupOf(zone)) {
      const wait = "try again when `meridian zone show` no longer lists that mirror";
      return `${name} keeps a mirror in ${listOf(missing)} because of a move: ${wait}`;
    }
    const remedy = "permit every site of it, witnesses included, or choose another home";
    return `${name} also stores the log of strict zones in ${listOf(missing)}: ${remedy}`;
  }
  return undefined;
}

function faultInGroup(
  { home, replicate, degraded }: Zone,
  { groups, regional }: Sites,
): string | undefined {
  if (!groups.has(home)) {
    const other = regional.includes(home)
      ? "; a zone with its home in a region must be regional"
      : "";
    return `there is no group ${home}; the groups are ${listOf([...groups.keys()])}${other}`;
  }
  if (degraded === "provisional" && replicate === "none") {
    return "provisional writes need a mirror: set replicate to all, or to the regions that write";
  }
  return typeof replicate === "string" ? undefined : firstUnmatched(replicate, regional);
}

function faultOfRegions(zone: Zone, { all, regional }: Sites): string | undefined {
  const { consistency, home, residency = [], degraded } = zone;
  if (degraded === "provisional" && consistency !== "strict") {
    return (
      "provisional writes are only for strict zones: other zones " +
      "stay writable in a partitioned region"
    );
  }
  const homes = consistency === "regional" ? [home] : [];
  const named = (names: readonly string[]) => names.filter((name) => name !== regionTemplate);
  const fault = firstUnmatched(named(homes), regional) ?? firstUnmatched(named(residency), all);
  if (fault !== undefined || residency.length === 0) return fault;
  if (consistency !== "eventual" || residency.some((name) => isAmong(name, regional))) {
    return undefined;
  }
  return `none of ${listOf(residency)} stores eventual zones; only ${listOf(regional)} can`;
}

function firstUnmatched(names: readonly string[], regions: readonly string[]): string | undefined {
  return names.map((name) => unmatchedRegion(name, regions)).find((fault) => fault !== undefined);
}

function isAmong(name: string, regions: readonly string[]): boolean {
  return name === regionTemplate || regions.includes(name);
}

function listOf(names: readonly string[]): string {
  return names.join(", ");
}
