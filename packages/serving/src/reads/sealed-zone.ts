import { zonesPath } from "@meridian/tree";
import type { ServingNode } from "../serving-node.ts";

/**
 * Whether a path's zone may have had another home `agoMs` ago.
 *
 * Suppose A has sealed a zone and is then cut off from the zone table. The move completes, and B
 * takes writes. A's quorum still confirms a read, but only the zone table can prove it current.
 */
export function mayHaveLeft(
  member: Pick<ServingNode, "tree" | "ageMs">,
  path: string,
  agoMs: number,
): boolean {
  const { tree } = member;
  const { cluster } = tree.ownership(path);
  if (cluster !== tree.cluster || !tree.holding.zones.isClosed(path)) return false;
  const { cluster: keeper = cluster } = tree.ownership(zonesPath);
  return keeper !== cluster && member.ageMs(keeper) >= agoMs;
}
