import {
  globalCluster,
  isWithin,
  parseZones,
  shell,
  zonesPath,
  type ZoneTable,
} from "@meridian/tree";
import type { Lack, Manifest, NodeRecord } from "./archive/format.ts";

/** Leaves out the zones that a backup still had at a time. */
export function lacksAt(lacks: readonly Lack[], atMs: number): readonly Lack[] {
  return lacks.filter(({ sinceMs = -Infinity }) => sinceMs < atMs);
}

/**
 * The zones that a new table splits off from outdated ones. They are outdated too, even if the
 * cluster stores them again: its copy does not name the nodes that were deleted meanwhile.
 */
export function splitLacks(
  { lacks = [], incarnations = {} }: Pick<Manifest, "lacks" | "incarnations">,
  before: NodeRecord | undefined,
  after: NodeRecord,
): readonly Lack[] {
  const outdated = lacks.filter(({ sinceMs }) => sinceMs !== undefined);
  return partedFrom(outdated, before, after, Object.keys(incarnations));
}

/**
 * The zones that a new table joins to those that the node withholds. The node reports no change,
 * since it names only the enclosing zones, but has ceased to store them.
 */
export function joinedLacks(
  { incarnations = {} }: Pick<Manifest, "incarnations">,
  withheld: readonly Lack[],
  before: NodeRecord | undefined,
  after: NodeRecord,
): readonly Lack[] {
  return partedFrom(withheld, after, before, Object.keys(incarnations));
}

/** The zones of the table `apart` that the table `together` has within one of the lacks. */
function partedFrom(
  lacks: readonly Lack[],
  together: NodeRecord | undefined,
  apart: NodeRecord | undefined,
  clusters: readonly string[],
): readonly Lack[] {
  if (lacks.length === 0) return [];
  const joint = tableOf(together);
  const parted = tableOf(apart);
  if (typeof joint === "string" || typeof parted === "string") return [];
  const roots = parted.roots(clusters);
  return lacks.flatMap((lack) => {
    const own = roots.filter(
      (it) => joint.isInRange(lack.path, it) && !parted.isInRange(lack.path, it),
    );
    return own.map((path) => ({ ...lack, path }));
  });
}

/**
 * Selects what a backup has and lacks of a subtree. Omits the empty nodes that stand in for zones
 * that the cluster does not store, because restoring one would erase the real node's value. Also
 * omits the zones that the cluster had ceased to store by `atMs`, whose values may be outdated.
 */
export function subtreeOf(
  nodes: ReadonlyMap<string, NodeRecord>,
  all: readonly Lack[],
  root: string,
  atMs: number = Infinity,
): { readonly chosen: readonly NodeRecord[]; readonly lacks: readonly Lack[] } {
  const table = tableOf(nodes.get(zonesPath));
  const zoneOf = (path: string) => typeof table === "string" || table.ownership(path).zone.prefix;
  const covers = (lack: Lack, path: string): boolean =>
    isWithin(path, lack.path) && zoneOf(path) === zoneOf(lack.path);
  const lacks = lacksAt(all, atMs).filter(
    (lack) => isWithin(lack.path, root) || covers(lack, root),
  );
  const unstored = lacks.filter(({ cause }) => cause === "group" || cause === "tier");
  const outdated = lacks.filter(({ sinceMs }) => sinceMs !== undefined);
  const chosen = [...nodes.values()].filter(({ path, data = "" }) => {
    if (outdated.some((lack) => covers(lack, path))) return false;
    // Without a table, a node below a lacking zone's root may belong to a zone that was stored.
    const standsFor = (lack: Lack) =>
      typeof table === "string" ? lack.path === path : covers(lack, path);
    return isWithin(path, root) && (data !== "" || !unstored.some(standsFor));
  });
  return { chosen, lacks };
}

/**
 * Whether a cluster accepts a zone's writes. If so, there is no other home from which it could copy
 * the zone.
 */
export function isHomeOf(cluster: string, { home, residency }: Omit<Lack, "cause">): boolean {
  if (home !== "") return home === cluster;
  return cluster !== globalCluster && (residency.length === 0 || residency.includes(cluster));
}

/** Selects the missing zones that no other part of a platform backup contains. */
export function uncovered(
  { isPart, region = "" }: Manifest,
  lacks: readonly Lack[],
): readonly Lack[] {
  if (isPart !== true) return lacks;
  // Only a group reports the cause "tier", and no group is the home of an eventual zone.
  return lacks.filter((lack) => lack.cause !== "tier" && isHomeOf(region, lack));
}

/**
 * Explains why a backup made in `region` lacks a zone, and how to make a backup that includes the
 * zone.
 */
export function lackInWords({ path, cause, home, residency }: Lack, region = "its region"): string {
  const permitted = residency.join(", ");
  const caller = residency.includes(region) ? region : (residency[0] ?? "REGION");
  switch (cause) {
    case "residency":
      return `${path}, which is restricted to ${permitted}; back it up from a permitted region`;
    case "caller":
      return (
        `${path}, which is restricted to ${permitted}; use a certificate ` +
        shell`from \`meridian certs issue NAME --role admin --region ${caller}\``
      );
    case "group":
      return `${path}, which lives in group ${home}; with {region} in --to, it has its own backup`;
    case "moved":
      return `${path}, which came to ${home} later; its former home's backup may have it`;
    case "uncopied":
      return (
        `${path}: ${region} has no complete mirror of ${home} yet; back it up from that region, ` +
        "or retry later"
      );
    case "resync":
      return `${path}, which ${region} has had to copy anew; a later backup has it`;
    default:
      return `${path}, which ${region} does not hold; back it up from ${home || "a region"}`;
  }
}

/** Parses the znode of the zone table. A string says why it is no table. */
export function tableOf(node: NodeRecord | undefined): ZoneTable | string {
  return parseZones(Buffer.from(node?.data ?? "", "base64").toString());
}
