import type { TopologySnapshot } from "@meridian/client";
import { Directory } from "@meridian/client/rules";
import { type BackupReport, isWithin } from "@meridian/tree";
import type { Manifest } from "../archive/format.ts";
import { openForks } from "../moments/forks.ts";
import { incarnationOf } from "../moments/lineage.ts";
import { gapCauses, momentsOf } from "../moments/moments.ts";
import type { Described } from "../moments/spans.ts";
import { type SavedZone, zonesOf } from "../moments/zones.ts";

/** The backups in one location, and what they are meant to have. */
export interface Holdings {
  readonly manifests: readonly Manifest[];
  readonly path: string;
  /** The cluster from which the backups are read. */
  readonly source: string;
  /** The platform as it is now. */
  readonly topology: TopologySnapshot;
}

/** The lacks of a zone that has just come to a cluster. The next snapshot ends them. */
const passingCauses: ReadonlySet<string> = new Set([
  "moved",
  "tier",
  "group",
  "uncopied",
  "resync",
]);

/**
 * Lists how far each zone that a cluster writes can be restored. The backups of another
 * incarnation than the cluster's have none of its present history, and so do not count.
 */
export function savedZones(
  holdings: Holdings,
  cluster: string,
  incarnation: number,
): BackupReport["zones"] {
  const { manifests } = holdings;
  const own = manifests.filter((it) => incarnationOf(it, cluster) === incarnation);
  const zones = zonesIn({ ...holdings, manifests: own }, cluster);
  const forks = openForks(manifests.map((manifest) => ({ manifest })));
  if (!forks.some((it) => it.cluster === cluster)) return zones;
  return zones.map((zone) => ({ ...zone, untilMs: 0, lack: gapCauses["ambiguous"] ?? "" }));
}

/** Whether the backups of a subtree have nothing to tell a cluster, whatever its incarnation. */
export function isForeign(holdings: Holdings, cluster: string): boolean {
  return holdings.path !== "/" && zonesIn(holdings, cluster).length === 0;
}

function zonesIn(holdings: Holdings, cluster: string): BackupReport["zones"] {
  const { manifests, path, source, topology } = holdings;
  const backups = manifests.map((manifest) => ({ manifest }));
  const directory = new Directory(topology, "", () => 0);
  const isRegion = directory.regions.includes(cluster);
  const zones = path === "/" ? zonesOf(backups) : zonesBelow(holdings, directory);
  return zones.flatMap((zone) => {
    const { path: prefix, home, storeId = "" } = zone;
    if (home !== cluster && !(home === "" && isRegion)) return [];
    const { latestMs = 0, cause } = stateOf(backups, zone);
    // The platform allows a zone that is in no report some time, and then calls it uncovered.
    const isNew = cause === "" ? latestMs === 0 : home === source && passingCauses.has(cause);
    if (isNew) return [];
    // Another region's writes to an eventual zone have reached the backup through a mirror.
    const isMirrored = home === "" && cluster !== source;
    const mirroredMs = isMirrored ? Math.max(0, ...coverageOf(manifests, cluster)) : Infinity;
    const untilMs = Math.floor(Math.min(latestMs, mirroredMs));
    return { prefix, storeId, untilMs, lack: gapCauses[cause] ?? cause };
  });
}

/** A zone's last moment, and why the backups do not follow it; "" if they do. */
function stateOf(backups: readonly Described[], zone: SavedZone) {
  const { datedMs, isCurrent, gaps } = momentsOf(backups, { path: zone.path });
  const cause = isCurrent ? "" : (gaps.at(-1)?.cause ?? "unrecorded");
  return { latestMs: zone.store === undefined ? datedMs : storeMs(backups, zone), cause };
}

/** A store's last moment. Its root is older than it, and so may be another store of its name. */
function storeMs(backups: readonly Described[], { store = "", storeId }: SavedZone): number {
  const { datedMs: latestMs = 0 } = momentsOf(backups, { store });
  const lives = backups.flatMap(({ manifest }) => manifest.layout?.stores ?? []);
  const isTooEarly = lives.some(({ id, fromMs = 0 }) => id === storeId && latestMs < fromMs);
  return isTooEarly ? 0 : latestMs;
}

/** The whole zones in a subtree. Its backups have no zone table, so the platform's stands in. */
function zonesBelow(
  { manifests, path }: Holdings,
  { zones, regions }: Directory,
): readonly SavedZone[] {
  const stores = manifests.findLast((it) => it.path === path)?.stores ?? [];
  const roots = zones.roots(regions).filter((root) => isWithin(root, path));
  return roots.map((root) => {
    const { name: store, id: storeId } = stores.find((it) => it.root === root) ?? {};
    return { path: root, home: zones.ownership(root).cluster ?? "", store, storeId };
  });
}

function coverageOf(manifests: readonly Manifest[], cluster: string): readonly number[] {
  return manifests.map(({ coveredMs }) => coveredMs?.[cluster] ?? 0);
}
