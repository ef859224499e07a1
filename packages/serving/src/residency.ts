import type { Caller } from "@meridian/transport";
import { mayHold, type Ownership, type Tree } from "@meridian/tree";
import type { Refusal } from "./refusal.ts";
import type { Place, ServingNode } from "./serving-node.ts";

/**
 * Whether residency allows a node to store paths with the given ownership. An edge may store
 * whatever its cluster may.
 */
export function isHeldAt({ tier, region, cluster }: Place, ownership: Ownership): boolean {
  if (ownership.residency === undefined) return true;
  if (tier === "global") return ownership.cluster === cluster || mayHold(ownership, region);
  return mayHold(ownership, region) && mayHold(ownership, cluster);
}

/**
 * Redirects a watcher if this node may not store the path, and so would never report changes to it.
 */
export function refuseElsewhere(
  member: Pick<ServingNode, "place" | "tree" | "reads">,
  path: string,
): Refusal | undefined {
  const { place, tree } = member;
  const ownership = tree.ownership(path);
  if (isHeldAt(place, ownership)) {
    if (member.reads?.(path) !== false) return undefined;
    const message = `${place.node} has a partial mirror of the tree that does not include ${path}`;
    return { code: "MOVED", message, hint: place.cluster };
  }
  const message = `${path} is in zone ${ownership.zone.prefix}, which ${place.node} may not hold`;
  return { code: "MOVED", message, hint: ownership.cluster ?? "" };
}

/** Refuses a caller outside the permitted regions, if the zone requires it. */
export function refuseOutside(
  tree: Tree,
  region: string,
  paths: () => readonly string[],
): Refusal | undefined {
  if (!tree.isRestricted) return undefined;
  for (const path of paths()) {
    const ownership = tree.ownership(path);
    const { zone, residency = [] } = ownership;
    if (zone.outside !== "refused" || mayHold(ownership, region)) continue;
    const served = `${zone.prefix} is served only in ${residency.join(", ")}`;
    const message = `${served}, not to ${callerIn(region)}`;
    return { code: "RESIDENCY_DENIED", message };
  }
  return undefined;
}

/** A certificate that is issued without a region has the region "any". */
function callerIn(region: string): string {
  if (region === "") return "a caller without a region";
  if (region !== "any") return `callers in ${region}`;
  return "a caller whose certificate names no region: issue one with --region";
}

/** The caller's region: the one in its certificate, or else the one that it declares. */
export function regionOf({ identity, region }: Partial<Caller>, named: string): string {
  return identity?.region ?? region ?? named;
}
