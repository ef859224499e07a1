import type { Tree } from "@meridian/tree";
import type { IRequest } from "@meridian/wire";
import type { ServingNode } from "../serving-node.ts";

/** Whether a cluster is this node's region, and its log may have provisional writes of a path. */
export function takesProvisional(
  { place, tree }: Pick<ServingNode, "place" | "tree">,
  cluster: string,
  path: string,
): boolean {
  if (place.tier !== "regional" || cluster !== place.cluster) return false;
  return tree.ownership(path).zone.degraded === "provisional";
}

/** Whether a multi read shows pending provisional writes, or a list of children leaves some out. */
export function meetsProvisional(tree: Tree, { children, multiRead }: IRequest): boolean {
  const { provisional } = tree;
  if (provisional.pendingCount === 0) return false;
  if (children !== undefined) return provisional.hasChildOf(children.path);
  return (multiRead?.parts ?? []).some(({ path, isChildren }) => {
    return isChildren ? provisional.hasChildOf(path) : tree.provisionalNode(path) !== undefined;
  });
}
