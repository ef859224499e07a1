import { globalCluster, unmatchedRegion } from "@meridian/tree";
import { tierOf } from "./role.ts";
import type { Member, ZoneConfig } from "./settings.ts";
import { type GroupedConfig, groupsIn } from "./group-rules.ts";

/** The parts of a configuration that list nodes and zones. */
interface PlacedZones extends GroupedConfig {
  readonly edges: readonly Member[];
  readonly zones?: readonly ZoneConfig[] | undefined;
}

/** A zone setting that the configured nodes cannot satisfy. */
interface ZoneFault {
  /** Index of the zone in the list. */
  readonly zone: number;
  readonly key: "home" | "residency" | "replicate" | "acks";
  readonly message: string;
}

/** The regions that appear in a configuration. */
interface Places {
  readonly known: ReadonlySet<string>;
  readonly groups: ReadonlyMap<string, readonly Member[]>;
  /** Regions that have a regional cluster. */
  readonly regional: ReadonlySet<string>;
}

const template = "{region}";

/**
 * Finds zones that refer to unknown regions, whose residency excludes a region that stores their
 * log, or whose writes wait for more regions than exist.
 */
export function* zoneFaults(config: PlacedZones): Iterable<ZoneFault> {
  const places = placesIn(config);
  for (const [zone, settings] of (config.zones ?? []).entries()) {
    for (const fault of faultsOf(settings, places)) yield { zone, ...fault };
  }
}

/** The regions and groups that a configuration names. */
export function placesIn(config: PlacedZones): Places {
  const { regions, edges, cluster, region } = config;
  const groups = groupsIn(config);
  const members = [cluster, ...groups.values(), edges, ...Object.values(regions)].flat();
  const regional = members.filter(({ role }) => tierOf(role) === "regional");
  return {
    known: new Set([region, ...Object.keys(regions), ...members.map((one) => one.region)]),
    groups,
    regional: new Set([...Object.keys(regions), ...regional.map((one) => one.region)]),
  };
}

function* faultsOf(zone: ZoneConfig, regions: Places): Iterable<Omit<ZoneFault, "zone">> {
  const { consistency, home, residency, replicate, acks } = zone;
  const { known, regional } = regions;
  const copies = typeof replicate === "object" ? replicate : [];
  for (const [key, names] of [
    ["home", consistency === "strict" ? [] : [home]],
    ["residency", residency ?? []],
    ["replicate", copies],
  ] as const) {
    const named = names.filter((name) => name !== template && name !== "");
    const message = named.map((name) => unmatchedRegion(name, [...known])).find(Boolean);
    if (message !== undefined) yield { key, message };
  }
  if (consistency === "strict") yield* faultsInGroup(zone, regions);
  const holders = [...regional].filter((name) => residency?.includes(name) ?? true);
  const others = Math.max(0, holders.length - 1);
  if (typeof acks === "number" && acks > others && residency?.includes(template) !== true) {
    const message = `exceeds the number of other regions that may store the zone (${others})`;
    yield { key: "acks", message };
  }
}

function* faultsInGroup(zone: ZoneConfig, { groups }: Places): Iterable<Omit<ZoneFault, "zone">> {
  const { home, residency, degraded, replicate } = zone;
  const members = groups.get(home || globalCluster);
  if (members === undefined) {
    const names = [...groups.keys()].join(", ");
    yield { key: "home", message: `unknown group ${home}; this configuration has ${names}` };
  }
  const sites = new Set(members?.map(({ region }) => region));
  const missing = [...sites].filter((site) => residency?.includes(site) === false).join(", ");
  const where = `where ${home ? `group ${home}` : "the global tier"} stores strict zones`;
  if (missing !== "") yield { key: "residency", message: `must include ${missing}, ${where}` };
  if (home !== "" && degraded === "provisional" && replicate === "none") {
    yield { key: "replicate", message: "provisional writes need a mirror: name regions, or all" };
  }
}
