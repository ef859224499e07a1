import { isGroupMember, type TopologyNode } from "@meridian/serving";
import {
  faultOfAcks,
  globalCluster,
  isInGroup,
  mayHold,
  type Zone,
  zonesPath,
  ZoneTable,
} from "@meridian/tree";
import { regionTemplate as template, shell, zoneAt, type ZoneEntry } from "@meridian/zones";
import { uncopied } from "./move-copies.ts";

/** The platform as seen by the cluster that stores the tables. */
export interface Platform {
  readonly zones: readonly Zone[];
  readonly regions: readonly string[];
  readonly topology: readonly TopologyNode[];
}

/**
 * The reasons why a region cannot be removed, apart from its data. Each includes a remedy. The
 * eventual zones that only a lost region may hold are lost with it.
 */
export function obstaclesOf(
  region: string,
  { zones, regions, topology }: Platform,
  isLost: boolean,
): string[] {
  const others = regions.filter((name) => name !== region);
  if (others.length === 0) return [`${region} is the last region: add another one first`];
  const voters = topology.filter((node) => {
    return node.region === region && isGroupMember(node);
  });
  const members = [...new Set(voters.map(({ cluster }) => cluster))].map((cluster) => {
    const names = voters.flatMap((it) => (it.cluster === cluster ? it.node : [])).join(", ");
    const group = cluster === globalCluster ? "the global tier" : `group ${cluster}`;
    return (
      `${group} has members in this region (${names}): ` +
      "replace them with `meridian member` first"
    );
  });
  const keeper = new ZoneTable(zones).ownership(zonesPath).cluster;
  const acks = faultOfAcks(zones, others);
  return [
    ...(keeper === region ? [`${region} stores the zone table: start a global tier first`] : []),
    ...members,
    ...zones
      .filter(({ consistency }) => !isLost || consistency !== "eventual")
      .flatMap((zone) => obstaclesIn(zone, region, others)),
    ...(acks === undefined ? [] : [`without ${region}, ${acks}: lower its --acks first`]),
  ];
}

function obstaclesIn(zone: Zone, region: string, others: readonly string[]): readonly string[] {
  const { prefix, home, moving, residency = [] } = zone;
  if (moving !== undefined && [home, moving.to].includes(region)) {
    return [`${prefix} is moving from ${home} to ${moving.to}: wait for the move to finish`];
  }
  if (home === region) return [adviceFor(zone, region, others)];
  if (isInGroup(zone)) return [];
  const isOnlyThere = residency.includes(region) && !residency.includes(template);
  if (!isOnlyThere || others.some((other) => mayHold(zone, other))) return [];
  return [
    `${prefix} is not allowed in any other region: widen its --residency or delete the zone first`,
  ];
}

/** The zones that templates assign to a region, and that no other region would store. */
export function zonesOnlyIn(zones: readonly ZoneEntry[], region: string): readonly ZoneEntry[] {
  return zones.flatMap(({ prefix, home, residency }) => {
    const path = prefix.replace(template, () => region);
    const isOwn = home === template || String(residency) === template;
    if (!isOwn || zones.some((zone) => zone.prefix === path)) return [];
    return zoneAt(zones, path) ?? [];
  });
}

/** Describes a zone whose home is the region, and how to move it out. */
export function adviceFor(zone: ZoneEntry, region: string, others: readonly string[]): string {
  const to = others.find((other) => mayHold(zone, other));
  const lives = `${zone.prefix} has its home in ${region}`;
  if (zone.prefix === "/") return `${lives} and cannot move`;
  if (to === undefined || zone.consistency !== "regional") {
    return (
      `${lives} and is not permitted in any other region: empty it, ` +
      "or widen its --residency and move it"
    );
  }
  const command = shell`meridian zone move ${zone.prefix} --to ${to}`;
  return `${lives}: run \`${command}\` first`;
}

/**
 * Returns the zone table without its references to one of `regions`. An eventual zone that no other
 * region may hold keeps its residency, until the operator chooses a new one.
 */
export function zonesWithout(
  zones: readonly ZoneEntry[],
  region: string,
  regions: readonly string[],
): readonly ZoneEntry[] {
  const without = (names: readonly string[]) => names.filter((name) => name !== region);
  return zones.map((zone) => {
    const { residency, priority, replicate } = zone;
    const isHeld = [template, ...without(regions)].some((other) => mayHold(zone, other));
    if (zone.consistency === "eventual" && !isHeld) return zone;
    return {
      ...uncopied(zone, region),
      ...(residency && { residency: without(residency) }),
      ...(priority && { priority: without(priority) }),
      ...(typeof replicate === "object" && { replicate: without(replicate) }),
    };
  });
}
