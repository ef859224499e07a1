import {
  globalCluster,
  groupRecords,
  isSentTo,
  isWithin,
  tablesPath,
  ZoneTable,
} from "@meridian/zones";

/** A cluster, by the properties that decide what it stores. */
export interface Holder {
  readonly cluster: string;
  /** Whether it is a group and not a region. The global tier is one without this flag. */
  readonly isGroup?: boolean;
}

/** The zones that a cluster asks others for. The longest matching prefix decides. */
export interface ZoneSelection {
  readonly kept: readonly string[];
  readonly skipped: readonly string[];
}

/**
 * What a cluster stores under one zone table. A residency may withhold more.
 *
 * - A group stores its own zones and the system tables.
 * - A region stores everything, except the zones of groups that it does not mirror.
 * - Both store the zones that list them in `copiedBy`.
 */
export class Holding implements Holder {
  readonly zones: ZoneTable;
  readonly cluster: string;
  readonly isGroup: boolean;
  /** False on a platform without groups, where no cluster is sent a zone that it would drop. */
  readonly isSelective: boolean;

  constructor(zones: ZoneTable, { cluster, isGroup = false }: Holder) {
    this.zones = zones;
    this.cluster = cluster;
    this.isGroup = isGroup || cluster === globalCluster;
    this.isSelective = zones.usesGroups || (isGroup && cluster !== globalCluster);
  }

  /** Whether the cluster stores a path. */
  has(path: string): boolean {
    const { cluster, zone } = this.zones.ownership(path);
    if (cluster === this.cluster || zone.copiedBy?.includes(this.cluster) === true) return true;
    if (this.isGroup) return cluster === globalCluster && isWithin(path, tablesPath);
    return isSentTo(zone, this.cluster);
  }

  /**
   * Whether a group's log must not keep a path. Only the groups that store a restricted zone are
   * known to have all their sites within its residency.
   */
  bars(path: string): boolean {
    const { isGroup, zones } = this;
    if (!isGroup || !zones.isRestricted) return false;
    return zones.ownership(path).residency !== undefined && !this.has(path);
  }

  /**
   * The filter for the cluster's change streams. The consumer chooses it: under a newer table, a
   * producer would omit changes from a mirror that still counts as complete.
   */
  selection(): ZoneSelection | undefined {
    if (!this.isSelective) return undefined;
    const prefixes = this.#prefixes();
    const kept = prefixes.filter((prefix) => this.has(prefix));
    return { kept, skipped: prefixes.filter((prefix) => !this.has(prefix)) };
  }

  /**
   * The clusters that a group follows: the homes of what it stores and, so that it misses no write
   * after a move, their successors. A region follows all clusters.
   */
  origins(): readonly string[] {
    const origins = this.#prefixes().flatMap((prefix) => {
      const { cluster = [], zone } = this.zones.ownership(prefix);
      return this.has(prefix) ? (zone.copiedBy ?? []).concat(cluster) : [];
    });
    return [...new Set(origins)].filter((origin) => origin !== this.cluster);
  }

  /** Whether the cluster follows another. It keeps its cursor in one that it has followed. */
  follows(origin: string): boolean {
    return !this.isGroup || this.origins().includes(origin);
  }

  /** The cluster whose log counts the revisions of the etcd store at a root. */
  storeOf(root: string): string | undefined {
    const { zones } = this;
    const left = zones.usesGroups ? zones.zones.find(({ stores }) => stores?.[root]) : undefined;
    return left?.stores?.[root] ?? zones.ownership(root).cluster;
  }

  #prefixes(): readonly string[] {
    const listed = this.zones.zones.map(({ prefix }) => prefix);
    return [...new Set(["/", tablesPath, groupRecords.prefix, ...listed])].sort();
  }
}

/** Returns the test for the paths that a selection keeps. */
export function selectedBy({ kept, skipped }: ZoneSelection): (path: string) => boolean {
  const zone = { consistency: "strict", home: "", conflict: "lww" } as const;
  const table = new ZoneTable([
    ...kept.map((prefix) => ({ ...zone, prefix, replicate: "all" }) as const),
    ...skipped.map((prefix) => ({ ...zone, prefix, replicate: "none" }) as const),
  ]);
  return (path) => table.ownership(path).zone.replicate === "all";
}
