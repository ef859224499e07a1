import { regionTemplate } from "./matcher.ts";
import type { Zone } from "./zone.ts";

/** Name of the first group, which stores the system tables and strict zones without a home. */
export const globalCluster = "global";

/** The cluster that accepts writes to a path, and the path's zone. */
export interface Ownership extends ZonePolicy {
  /** The zone as the table has it. A template still has `{region}` here. */
  readonly zone: Zone;
  /** A group or a region. Undefined in eventual zones, where every region accepts writes. */
  readonly cluster: string | undefined;
}

/** The policy of one path: its zone, with the region filled in for a template. */
export interface ZonePolicy {
  readonly prefix: string;
  readonly consistency: Zone["consistency"];
  /** The region or group that owns the path, or "" if the zone names none. */
  readonly home: string;
  /** Regions other than the home that hold a copy. "all" means every region. */
  readonly replicate: "all" | readonly string[];
  /** Regions that may hold the data. If absent, all regions may. */
  readonly residency?: readonly string[] | undefined;
  /** Whether callers in other regions are refused instead of routed to a permitted region. */
  readonly isClosed?: boolean;
  /** In eventual zones, how concurrent values are merged. */
  readonly conflict: string;
  /** For the `region-priority` policy, the regions in descending order of priority. */
  readonly priority?: readonly string[];
  /** Whether a region that is cut off from the owner accepts provisional writes. */
  readonly isProvisional: boolean;
  /** The previous home of a regional zone that has moved. */
  readonly movedFrom?: string | undefined;
  /** The new home, while the zone is moving. */
  readonly movingTo?: string | undefined;
  /** If the zone was taken over from a lost home, a bound above that home's fencing tokens. */
  readonly lostBelow?: number | undefined;
  /** Whether writes wait until other regions keep them. */
  readonly needsAcks?: boolean;
  /** Whether edges store none of the zone's data. */
  readonly isKeptFromEdges?: boolean;
  /** Whether the regions in `replicate` serve strict reads. */
  readonly isReadLocally?: boolean;
}

/** Applies a zone to the paths that have `region` in the place of its template, if it has one. */
export function ownershipIn(zone: Zone, region: string): Ownership {
  const { consistency, priority, moving, moved } = zone;
  const fill = (name: string): string => (name === regionTemplate ? region : name);
  const home = fill(zone.home);
  const copies = copiesOf(zone);
  const residency = zone.residency?.map(fill);
  return {
    zone,
    cluster: consistency === "eventual" ? undefined : home || globalCluster,
    prefix: zone.prefix.split("/").map(fill).join("/"),
    consistency,
    home,
    replicate: copies === "all" ? copies : copies.map(fill),
    residency,
    isClosed: zone.outside === "refused",
    conflict: zone.conflict,
    isProvisional: zone.degraded === "provisional",
    movingTo: moving?.to,
    movedFrom: moved?.from,
    lostBelow: moved?.isLost === true ? moved.fence : undefined,
    isKeptFromEdges: zone.edge === "none",
    ...(priority && { priority }),
    ...(zone.acks !== undefined && { needsAcks: true }),
    ...(zone.strictReads === "local" && { isReadLocally: true }),
  };
}

/** The regions that hold a copy of a zone and are permitted by its residency. */
function copiesOf({ replicate, residency }: Zone): ZonePolicy["replicate"] {
  if (replicate === "none") return [];
  if (residency === undefined) return replicate;
  return replicate === "all" ? residency : replicate.filter((name) => residency.includes(name));
}
