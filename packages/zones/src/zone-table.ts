import type { EdgeCopies } from "./edge-policy.ts";
import { fenceOf } from "./home-move.ts";
import {
  beginsBelow,
  componentsOf,
  covers,
  expandPrefix,
  isOpenBelow,
  overlap,
  regionTemplate,
  ZoneMatcher,
} from "./matcher.ts";
import { globalCluster, type Ownership, ownershipIn, type ZonePolicy } from "./ownership.ts";
import { parentOf } from "./path.ts";
import {
  type LogPosition,
  type Placement,
  type Placements,
  unplaced,
} from "./placement/placement.ts";
import { zonesPath } from "./system-paths.ts";
import { isInGroup, type Zone } from "./zone.ts";
import { isReadIn, type LocalZone, prefixesBelow } from "./strict-reads.ts";

/**
 * Ownership of the paths that no zone covers, if the table has no zone for "/" itself. The
 * ancestors of the zones exist everywhere, and clients cannot write there.
 */
const structure: Ownership = ownershipIn(
  { prefix: "/", consistency: "strict", home: "", conflict: "lww", replicate: "all" },
  "",
);

/** Most cached ownerships of a template. Paths may name regions that do not exist. */
const regionsCachedMax = 1_000;

const noTemplates: readonly ZonePolicy[] = [];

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
  /** Whether a zone takes provisional writes. */
  readonly hasProvisional: boolean;
  /** The zones with local strict reads, by prefix. */
  readonly local: ReadonlyMap<string, LocalZone>;
  /** Whether any zone has local strict reads. */
  readonly hasLocalReads: boolean;
  /** Whether any template may give a home to names that are not regions. */
  readonly hasOpenTemplates: boolean;
  readonly #open: readonly Pattern[];
  /** All zones, the deepest first. Made on first use. */
  #patterns: readonly Pattern[] | undefined;
  readonly #ownershipIn: (zone: Zone, region: string) => Ownership;
  /** Zones that edges do not fully copy, each given as the components of its prefix. */
  readonly #spared: readonly (readonly string[])[];
  readonly #placed: ZoneMatcher<Placement, Placement | undefined>;
  /** The highest index at which each cluster has released a range. */
  readonly #lastReleases = new Map<string, number>();

  constructor(zones: readonly Zone[], placements: Placements = unplaced) {
    const usesGroups = zones.some((zone) => isInGroup(zone) || zone.copiedBy !== undefined);
    const resolve = cachedOwnerships();
    super(usesGroups ? [...zones, groupRecords] : zones, resolve, structure);
    this.#ownershipIn = resolve;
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
    this.hasProvisional = this.zones.some(({ degraded }) => degraded === "provisional");
    this.usesGroups = usesGroups;
    this.#open = patternsOf(zones.filter(isOpenTemplate));
    this.hasOpenTemplates = this.#open.length > 0;
    const local = zones.filter(({ strictReads }) => strictReads === "local");
    this.local = new Map(local.map((zone) => [zone.prefix, this.#localZone(zone)]));
    this.hasLocalReads = local.length > 0;
  }

  /** The policy of a path. Paths outside all zones are strict. */
  policyOf(path: string): ZonePolicy {
    return this.ownership(path);
  }

  /** The zones that begin below a path. A template stands for its zone in each of the regions. */
  zonesBelow(path: string, regions: readonly string[]): readonly ZonePolicy[] {
    const above = namesIn(path);
    this.#patterns ??= patternsOf(this.zones);
    return this.#patterns.flatMap(({ zone, names }) => {
      if (!beginsBelow(names, above)) return [];
      const regionAt = names.indexOf(regionTemplate);
      const named = regionAt < 0 ? "" : above[regionAt];
      return (named === undefined ? regions : [named]).map((it) => this.#ownershipIn(zone, it));
    });
  }

  /** Whether other zones may begin below a path, so that its subtree has several policies. */
  hasZonesBelow(path: string): boolean {
    return this.zonesBelow(path, [regionTemplate]).length > 0;
  }

  /** The templates in which clients may create and delete children of a path, not filled in. */
  templatesBelow(path: string, regions: readonly string[]): readonly ZonePolicy[] {
    if (!this.hasOpenTemplates) return noTemplates;
    const above = namesIn(path);
    return this.#open
      .filter(({ names }) => isOpenBelow(names, above, regions))
      .map(({ zone }) => this.#ownershipIn(zone, regionTemplate));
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

/** Returns `ownershipIn` with a cache, because every operation looks a path up. */
function cachedOwnerships(): (zone: Zone, region: string) => Ownership {
  const ofZones = new Map<Zone, Map<string, Ownership>>();
  return (zone, region) => {
    let known = ofZones.get(zone);
    if (known === undefined || known.size >= regionsCachedMax) {
      known = new Map();
      ofZones.set(zone, known);
    }
    let ownership = known.get(region);
    if (ownership === undefined) {
      // A path with an empty component is invalid, and names no region.
      ownership = region === "" && isTemplate(zone) ? structure : ownershipIn(zone, region);
      known.set(region, ownership);
    }
    return ownership;
  };
}

/** A zone, and the components of its prefix. */
interface Pattern {
  readonly zone: Zone;
  readonly names: readonly string[];
}

function patternsOf(zones: readonly Zone[]): readonly Pattern[] {
  const patterns = zones.map((zone) => ({ zone, names: namesIn(zone.prefix) }));
  return patterns.sort((a, b) => b.names.length - a.names.length);
}

function namesIn(path: string): readonly string[] {
  return path.split("/").filter((name) => name !== "");
}

function isTemplate({ prefix }: Zone): boolean {
  return prefix.split("/").includes(regionTemplate);
}

/** Whether a zone is a template that may give a home to names that are not regions. */
export function isOpenTemplate(zone: Zone): boolean {
  const { prefix, home, residency } = zone;
  if (!prefix.includes(regionTemplate) || home === regionTemplate) return false;
  return isTemplate(zone) && String(residency) !== regionTemplate;
}
