import type { EdgeCopies } from "./edge-policy.ts";
import { fenceOf } from "./home-move.ts";
import {
  beginsBelow,
  componentsOf,
  covers,
  expandPrefix,
  overlap,
  regionTemplate,
  ZoneMatcher,
} from "./matcher.ts";
import { parentOf } from "./path.ts";
import {
  type LogPosition,
  type Placement,
  type Placements,
  unplaced,
} from "./placement/placement.ts";
import { residencyIn } from "./residency.ts";
import { zonesPath } from "./system-paths.ts";
import { isInGroup, type Ownership, type Zone } from "./zone.ts";
import { isReadIn, type LocalZone, prefixesBelow } from "./strict-reads.ts";

/** Name of the first group, which stores the system tables and strict zones without a home. */
export const globalCluster = "global";

/**
 * Ownership of the paths that no zone covers, if the table has no zone for "/" itself. The
 * ancestors of the zones exist everywhere, and clients cannot write there.
 */
const structure: Ownership = {
  zone: { prefix: "/", consistency: "strict", home: "", conflict: "lww", replicate: "all" },
  cluster: globalCluster,
};

/** Each group keeps its own records below this path, in a node with its name. */
export const groupsPath = "/meridian/groups";

/** The zone of those records. No table lists it. */
export const groupRecords: Zone = {
  ...structure.zone,
  prefix: `${groupsPath}/${regionTemplate}`,
  home: regionTemplate,
  replicate: "none",
};

/** The zones, and the owner that they assign to each path. */
export class ZoneTable extends ZoneMatcher<Zone, Ownership> {
  readonly zones: readonly Zone[];
  readonly placements: Placements;
  /** Whether any zone has a residency rule. */
  readonly isRestricted: boolean;
  /** Whether any zone requires writes to be acknowledged by other regions. */
  readonly asksAcks: boolean;
  /** Whether any zone has moved to another home. */
  readonly hasMoved: boolean;
  /** Whether any zone adds an offset to its fencing tokens. */
  readonly isFenced: boolean;
  /** Whether any zone is moving to another home, or any range is closed. */
  readonly isMoving: boolean;
  /** Whether any zone is in a group, or is copied for a move to or from one. */
  readonly usesGroups: boolean;
  /** The zones with local strict reads, by prefix. */
  readonly local: ReadonlyMap<string, LocalZone>;
  /** The templates that may give a home to names that are not regions, as their components. */
  readonly openTemplates: readonly (readonly string[])[];
  /** Zones that edges do not fully copy, each given as the components of its prefix. */
  readonly #spared: readonly (readonly string[])[];
  readonly #placed: ZoneMatcher<Placement, Placement | undefined>;
  /** The highest index at which each cluster has released a range. */
  readonly #lastReleases = new Map<string, number>();

  constructor(zones: readonly Zone[], placements: Placements = unplaced) {
    const usesGroups = zones.some((zone) => isInGroup(zone) || zone.copiedBy !== undefined);
    super(usesGroups ? [...zones, groupRecords] : zones, ownedBy, structure);
    this.zones = zones;
    this.isRestricted = zones.some(({ residency }) => residency !== undefined);
    this.asksAcks = zones.some(({ acks }) => acks !== undefined);
    const { ranges, closed } = placements;
    this.placements = placements;
    this.#placed = new ZoneMatcher<Placement, Placement | undefined>(ranges, (it) => it, undefined);
    for (const { cluster, index } of ranges.flatMap(({ released = [] }) => released)) {
      this.#lastReleases.set(cluster, Math.max(index, this.#lastReleases.get(cluster) ?? 0));
    }
    this.hasMoved = zones.some(({ moved }) => moved) || ranges.some(({ hasMoved }) => hasMoved);
    this.isFenced = zones.some((zone) => fenceOf(zone) > 0) || ranges.some(({ fence }) => fence);
    this.isMoving = closed.length > 0 || zones.some(({ moving }) => moving !== undefined);
    const spared = zones.filter(({ edge }) => edge !== undefined);
    this.#spared = spared.map(({ prefix }) => prefix.split("/"));
    this.usesGroups = usesGroups;
    this.openTemplates = zones
      .filter(({ prefix, home }) => prefix.includes(regionTemplate) && home !== regionTemplate)
      .map(({ prefix }) => prefix.split("/"));
    const local = zones.filter(({ strictReads }) => strictReads === "local");
    this.local = new Map(local.map((zone) => [zone.prefix, this.#localZone(zone)]));
  }

  /** Whether a region serves the strict reads of any zone of an owner. */
  isReader(region: string, owner: string): boolean {
    return [...this.local.values()].some((it) => it.owner === owner && isReadIn(it.zone, region));
  }

  /** The zone with local strict reads that has all of a subtree. */
  localZoneOf(root: string): LocalZone | undefined {
    const local = this.local.get(this.ownership(root).zone.prefix);
    const isSplit = local?.inner.length && prefixesBelow(root, local.inner).length;
    return isSplit ? undefined : local;
  }

  #localZone(zone: Zone): LocalZone {
    const { prefix, moving } = zone;
    const isClosed =
      moving !== undefined || this.placements.closed.some((it) => overlap(prefix, it.prefix));
    const inner = prefixesBelow(
      prefix,
      this.zones.map((it) => it.prefix),
    );
    return { zone, owner: groupOf(zone), epoch: this.epochOf(prefix), isClosed, inner };
  }

  /** Whether a path is in the range at a prefix: at or below it, and in the same zone. */
  isInRange(prefix: string, path: string): boolean {
    return covers(prefix, path) && this.ownership(prefix).zone === this.ownership(path).zone;
  }

  /** The placement of a path; undefined if no table with an epoch has changed its zone. */
  placementAt(path: string): Placement | undefined {
    const found = this.placements.epoch === 0 ? undefined : this.#placed.ownership(path);
    const isOwn = found && this.ownership(found.prefix).zone === this.ownership(path).zone;
    return isOwn ? found : undefined;
  }

  /** The placements that begin in a range. */
  placementsIn(prefix: string): readonly Placement[] {
    return this.placements.ranges.filter((it) => this.isInRange(prefix, it.prefix));
  }

  /** The epoch of the last table that changed any path at or below a prefix. */
  epochOf(prefix: string): number {
    const depth = componentsOf(prefix);
    const below = this.placements.ranges.filter((it) => {
      return componentsOf(it.prefix) >= depth && it.prefix !== "/" && overlap(prefix, it.prefix);
    });
    return Math.max(this.placementAt(prefix)?.epoch ?? 0, ...below.map(({ epoch }) => epoch));
  }

  /** The offset that a path's owner adds to its indexes to form fencing tokens. */
  fenceAt(path: string): number {
    const placement = this.placementAt(path);
    return placement === undefined ? fenceOf(this.ownership(path).zone) : (placement.fence ?? 0);
  }

  /** The highest offset for fencing tokens in a range. */
  fenceIn(prefix: string): number {
    return Math.max(this.fenceAt(prefix), ...this.placementsIn(prefix).map((it) => it.fence ?? 0));
  }

  /** Whether the nodes at a path may have been written in the log of a former home. */
  hasMovedAt(path: string): boolean {
    const { moved, fence } = this.ownership(path).zone;
    return (
      (moved ?? fence ?? (this.hasMoved ? this.placementAt(path)?.hasMoved : undefined)) !==
      undefined
    );
  }

  /** Whether a cluster wrote a path before it released it. The next owner's state includes that. */
  isReleased(path: string, cluster: string, at: Omit<LogPosition, "cluster">): boolean {
    if (at.index > (this.#lastReleases.get(cluster) ?? -1)) return false;
    const release = this.placementAt(path)?.released?.find((it) => it.cluster === cluster);
    return release?.incarnation === at.incarnation && at.index <= release.index;
  }

  /** Whether a path takes no writes, because its zone is moving or a change of it is decided. */
  isClosed(path: string): boolean {
    if (!this.isMoving) return false;
    if (this.ownership(path).zone.moving !== undefined) return true;
    // Only a write of the table can reopen a range.
    if (path === zonesPath) return false;
    return this.placements.closed.some(({ prefix }) => this.isInRange(prefix, path));
  }

  /** Whether some zone is not fully copied to edges. */
  get sparesEdges(): boolean {
    return this.#spared.length > 0;
  }

  /**
   * Returns how edges copy a path and its subtree. Also returns `none` if the subtree contains a
   * zone that edges do not fully copy.
   */
  copiesAtEdges(path: string): EdgeCopies {
    if (!this.sparesEdges) return "mirror";
    const isAbove = this.#isAboveSpared(path);
    return isAbove ? "none" : (this.ownership(path).zone.edge ?? "mirror");
  }

  /** Whether a zone that edges do not fully copy begins below a path. */
  #isAboveSpared(path: string): boolean {
    if (path === "/") return true;
    // Most reads are of deeper paths, and edges call this for each read.
    const count = componentsOf(path) + 1;
    if (!this.#spared.some((parts) => parts.length > count)) return false;
    const names = path.split("/");
    return this.#spared.some((parts) => beginsBelow(parts, names));
  }

  /** Whether no zone covers the path, so that clients cannot write there. */
  isStructure(path: string): boolean {
    return isUncovered(this.ownership(path));
  }

  /**
   * Nodes that the table implies, ancestors first: the roots of the zones and all nodes above them.
   */
  roots(regions: readonly string[]): readonly string[] {
    const roots = new Set<string>(["/", parentOf(zonesPath), zonesPath]);
    if (this.usesGroups) roots.add(groupsPath);
    for (const { prefix } of this.zones) {
      for (const root of expandPrefix(prefix, regions)) {
        for (let path = root; path !== "/"; path = parentOf(path)) roots.add(path);
      }
    }
    return [...roots].sort();
  }
}

/** Whether this is the ownership of the paths that no zone covers. */
export function isUncovered(ownership: Ownership): boolean {
  return ownership === structure;
}

/** The group that owns a strict zone. */
export function groupOf(zone: Partial<Zone>): string {
  return (isInGroup(zone) && zone.home) || globalCluster;
}

/** Whether two zones assign the same owners to their paths. */
export function sameOwners(a: Zone, b: Zone): boolean {
  return a.prefix === b.prefix && a.consistency === b.consistency && a.home === b.home;
}

/** Whether two zones resolve concurrent writes in the same way. */
export function sameConflict(a: Zone, b: Zone): boolean {
  return a.conflict === b.conflict && String(a.priority) === String(b.priority);
}

/** Whether the same clusters write two zones, and values that lost in one lose in the other. */
export function isRuledAlike(a: Ownership, b: Ownership): boolean {
  return a.cluster === b.cluster && (a.cluster !== undefined || sameConflict(a.zone, b.zone));
}

function ownedBy(zone: Zone, region: string): Ownership {
  const residency = residencyIn(zone.residency, region);
  return { ...ownerBy(zone, region), ...(residency && { residency }) };
}

function ownerBy(zone: Zone, region: string): Ownership {
  if (zone.consistency === "eventual") return { zone, cluster: undefined };
  return { zone, cluster: zone.home === regionTemplate ? region : zone.home || globalCluster };
}
