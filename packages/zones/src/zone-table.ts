import type { EdgeCopies } from "./edge-policy.ts";
import { fenceOf } from "./home-move.ts";
import { beginsBelow, componentsOf, expandPrefix, regionTemplate, ZoneMatcher } from "./matcher.ts";
import { parentOf } from "./path.ts";
import { residencyIn } from "./residency.ts";
import { zonesPath } from "./system-paths.ts";
import { isInGroup, type Ownership, type Zone } from "./zone.ts";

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
  /** Whether any zone has a residency rule. */
  readonly isRestricted: boolean;
  /** Whether any zone requires writes to be acknowledged by other regions. */
  readonly asksAcks: boolean;
  /** Whether any zone has moved to another home. */
  readonly hasMoved: boolean;
  /** Whether any zone adds an offset to its fencing tokens. */
  readonly isFenced: boolean;
  /** Whether any zone is moving to another home. */
  readonly isMoving: boolean;
  /** Whether any zone is in a group, or is copied for a move to or from one. */
  readonly usesGroups: boolean;
  /** Zones that edges do not fully copy, each given as the components of its prefix. */
  readonly #spared: readonly (readonly string[])[];

  constructor(zones: readonly Zone[]) {
    const usesGroups = zones.some((zone) => isInGroup(zone) || zone.copiedBy !== undefined);
    super(usesGroups ? [...zones, groupRecords] : zones, ownedBy, structure);
    this.zones = zones;
    this.isRestricted = zones.some(({ residency }) => residency !== undefined);
    this.asksAcks = zones.some(({ acks }) => acks !== undefined);
    this.hasMoved = zones.some(({ moved }) => moved !== undefined);
    this.isFenced = zones.some((zone) => fenceOf(zone) > 0);
    this.isMoving = zones.some(({ moving }) => moving !== undefined);
    const spared = zones.filter(({ edge }) => edge !== undefined);
    this.#spared = spared.map(({ prefix }) => prefix.split("/"));
    this.usesGroups = usesGroups;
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

function ownedBy(zone: Zone, region: string): Ownership {
  const residency = residencyIn(zone.residency, region);
  return { ...ownerBy(zone, region), ...(residency && { residency }) };
}

function ownerBy(zone: Zone, region: string): Ownership {
  if (zone.consistency === "eventual") return { zone, cluster: undefined };
  return { zone, cluster: zone.home === regionTemplate ? region : zone.home || globalCluster };
}
