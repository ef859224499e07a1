import type { ServingNode } from "@meridian/serving";
import { type Position, zonesPath } from "@meridian/tree";

/** The position at which a cluster has the same zone table as a member of the table's cluster. */
export function tablePosition({
  place,
  incarnation,
  tree,
}: Pick<ServingNode, "place" | "incarnation" | "tree">): Position {
  return { cluster: place.cluster, incarnation, index: tree.stat(zonesPath)?.mzxid ?? 0 };
}
