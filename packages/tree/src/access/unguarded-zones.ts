import {
  expandPrefix,
  type Ownership,
  parentOf,
  prefixesBelow,
  type ZoneTable,
} from "@meridian/zones";
import type { ZoneViolation } from "../zones/zone-fit.ts";

const opening = "etcd's authentication closes";

/**
 * The zones below a root that some nodes would serve without holding the root's accounts. Those
 * nodes could not know that etcd's authentication closes them.
 */
export function unguardedZones(table: ZoneTable, root: string): readonly string[] {
  const outer = table.ownership(root);
  const prefixes = table.zones.map(({ prefix }) => prefix);
  return prefixesBelow(root, prefixes).filter((it) => !goesAlong(outer, table.ownership(it)));
}

/** The zones that a step from one table to the next would take out of the reach of closed roots. */
export function openedZones(
  before: ZoneTable,
  after: ZoneTable,
  closedRoots: readonly string[] = [],
): readonly ZoneViolation[] {
  return closedRoots.flatMap((root) => {
    const known = unguardedZones(before, root);
    const reason =
      `${opening} ${root}, but this zone would be open where that is not held: ` +
      "give both zones the same home, mirrors and edges";
    const opened = unguardedZones(after, root).filter((path) => !known.includes(path));
    return opened.map((path) => ({ path, reason }));
  });
}

/** Whether a violation is one of `openedZones`. */
export function isOpening({ reason }: ZoneViolation): boolean {
  return reason.startsWith(opening);
}

/** The clusters for which a step would open zones, if they had closed roots. Only they know. */
export function ownersOfParted(
  before: ZoneTable,
  after: ZoneTable,
  regions: readonly string[],
): readonly string[] {
  const known = new Set(before.zones.map((zone) => JSON.stringify(zone)));
  const kept = new Set(after.zones.map(({ prefix }) => prefix));
  const changed = [
    ...after.zones.filter((zone) => !known.has(JSON.stringify(zone))),
    ...before.zones.filter(({ prefix }) => !kept.has(prefix)),
  ];
  const roots = new Set<string>();
  for (const prefix of changed.flatMap((zone) => expandPrefix(zone.prefix, regions)))
    for (let path = prefix; !roots.has(path); path = path === "/" ? path : parentOf(path))
      roots.add(path);
  const parted = [...roots].filter((root) => openedZones(before, after, [root]).length > 0);
  return [...new Set(parted.flatMap((root) => before.ownership(root).cluster ?? []))];
}

/** Whether every cluster and edge that holds the inner zone also holds the outer one. */
function goesAlong(outer: Ownership, inner: Ownership): boolean {
  if (outer.isKeptFromEdges === true && inner.isKeptFromEdges !== true) return false;
  // A group has no mirrors of other zones.
  if (inner.consistency === "strict" && inner.cluster !== outer.cluster) return false;
  if (outer.replicate === "all") return true;
  if (inner.replicate === "all" || inner.cluster === undefined) return false;
  const holders = [outer.cluster, ...outer.replicate];
  return [inner.cluster, ...inner.replicate].every((it) => holders.includes(it));
}
