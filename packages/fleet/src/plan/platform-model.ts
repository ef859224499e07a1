import type { Verdict } from "@meridian/admin";
import type { FailoverTimeouts } from "@meridian/global";

/** A node in the region loss model. */
export interface PlacedNode {
  readonly node: string;
  readonly region: string;
  readonly role: string;
  readonly group?: string | undefined;
  /** The node's group, unless that is the global tier. */
  readonly memberOf?: string | undefined;
  /** Whether the node is already out of service, in which case it also counts as lost. */
  readonly isDown?: boolean;
  /** Undefined for the defaults. */
  readonly timeouts?: FailoverTimeouts | undefined;
}

/** A zone in the region loss model. */
export interface PlacedZone {
  readonly prefix: string;
  readonly consistency: string;
  /** A region or a group. `{region}` means that each region has a zone of its own. */
  readonly home: string;
  /** Regions that mirror the zone, `all` or `none`. */
  readonly replicate?: string | readonly string[];
  /** Regions that may hold the data, or undefined for all. */
  readonly residency?: readonly string[] | undefined;
  /** Number of other regions that must have a write before it is acknowledged. */
  readonly acks: number | "all";
  /** `local` if the regions in `replicate` serve strict reads. */
  readonly strictReads?: string | undefined;
  /** The etcd stores in the zone that a former home serves: their clusters, by root. */
  readonly stores?: Readonly<Record<string, string>>;
}

/** A platform in the region loss model. */
export interface PlacedPlatform {
  readonly nodes: readonly PlacedNode[];
  readonly zones: readonly PlacedZone[];
  /** The nodes that have a door of each store, by its root. */
  readonly doors?: ReadonlyMap<string, readonly string[]> | undefined;
  /** Region of the global leader. Defaults to the region of the first voters. */
  readonly leader?: string | undefined;
  /** Voter group that an operator has pinned leadership to. */
  readonly heldBy?: string | undefined;
  /** The same two facts for each further group. */
  readonly groups?: Readonly<Record<string, Pick<PlacedPlatform, "leader" | "heldBy">>>;
  /** Age of a region's copy of a cluster in milliseconds, or undefined if unknown. */
  copyAgeMs(cluster: string, region: string): number | undefined;
  /** Whether a zone accepts writes at present. Only a running platform has this. */
  verdictOn?(prefix: string): Verdict;
  /** Whether the link between two regions is broken in either direction, likewise. */
  isCut?(one: string, other: string): boolean;
}

/** A group, such as the global tier, in the region loss model. */
export type PlacedGroup = Pick<PlacedPlatform, "nodes" | "leader" | "heldBy">;

const template = "{region}";

/** The groups of some nodes, other than the global tier. */
export function groupNames(nodes: readonly Pick<PlacedNode, "memberOf">[]): readonly string[] {
  return [...new Set(nodes.flatMap(({ memberOf }) => memberOf ?? []))];
}

/** The voters, the witnesses and the leadership of a group, or else of the global tier. */
export function groupIn(platform: PlacedPlatform, group: string | undefined): PlacedGroup {
  const { leader, heldBy } = group === undefined ? platform : (platform.groups?.[group] ?? {});
  const nodes = platform.nodes.filter(({ role, memberOf }) => {
    return memberOf === group && (role === "global-voter" || role === "witness");
  });
  return { nodes, leader, heldBy };
}

/** A zone, the prefix of its entry in the zone table, and the region that `{region}` stands for. */
interface NamedZone {
  readonly zone: PlacedZone;
  readonly entry: string;
  readonly of?: string;
}

/** Lists a platform's zones. An entry with `{region}` has one for each region with a cluster. */
export function zonesOf({ nodes, zones }: PlacedPlatform): readonly NamedZone[] {
  return zones.flatMap((zone): readonly NamedZone[] => {
    const { prefix: entry, home, residency } = zone;
    // Without a regional cluster, an eventual zone has nothing to lose.
    if (zone.consistency === "eventual" && clustersOf(nodes).length === 0) return [];
    if (!entry.includes(template)) return [{ zone, entry }];
    return clustersOf(nodes).flatMap((of) => {
      const fill = (text: string): string => text.replaceAll(template, of);
      const named = { prefix: fill(entry), home: fill(home), residency: residency?.map(fill) };
      // A region's zone that was moved or changed has an entry of its own.
      const hasEntry = zones.some(({ prefix }) => prefix === named.prefix);
      return hasEntry ? [] : [{ zone: { ...zone, ...named }, entry, of }];
    });
  });
}

/** The regions that have a cluster of their own. */
export function clustersOf(nodes: readonly PlacedNode[]): readonly string[] {
  return [
    ...new Set(nodes.flatMap(({ role, region }) => (role === "regional-voter" ? region : []))),
  ];
}
