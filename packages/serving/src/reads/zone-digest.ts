import { Consistency, type Encodable, type IResponse } from "@meridian/wire";
import type { ServingNode } from "../serving-node.ts";

/**
 * Summarizes a node's copy of the zone that contains a path: its digest, its position in each
 * cluster, and the age of the data.
 */
export function readZoneDigest(
  member: Pick<ServingNode, "tree" | "place" | "ageMs" | "backendIn">,
  path: string,
): Encodable<IResponse> {
  const { tree, place } = member;
  const { cluster: owner = place.cluster } = tree.ownership(path);
  const ageMs = owner === place.cluster ? 0 : Math.ceil(member.ageMs(owner));
  return {
    index: tree.appliedIndex,
    positions: [...tree.cursors().values()],
    consistency: Consistency.REGIONAL,
    stalenessMs: Math.min(ageMs, 2 ** 32 - 1),
    zoneDigest: {
      ...tree.zoneDigest(path),
      ...tree.usersOf(path),
      arrivingNodes: tree.copies.all.get(owner)?.nodes,
      zonesVersion: tree.zones().version,
      backend: member.backendIn?.(path),
      isTorn: tree.copies.tornAt(path, false) !== undefined,
    },
  };
}
