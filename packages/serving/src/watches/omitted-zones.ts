import { isWithin } from "@meridian/tree";
import { expandPrefix } from "@meridian/zones";
import type { Refusal } from "../refusal.ts";
import { isHeldAt, refuseOutside } from "../residency.ts";
import type { ServingNode } from "../serving-node.ts";
import { isRecursive, type WatchSubject } from "./watch-events.ts";

/**
 * The roots of the zones below a watch that a residency keeps from this node, or from a caller in
 * `region`. A group omits no zone that it lacks: such a watch goes on in a region.
 */
export function omittedZones(
  { place, tree }: Pick<ServingNode, "place" | "tree">,
  region: string,
  { path, kind }: WatchSubject,
): readonly string[] {
  if (!tree.isRestricted || !isRecursive(kind)) return none;
  return tree.zonesInForce
    .flatMap(({ prefix, residency }) => (residency ? expandPrefix(prefix, tree.regions) : []))
    .filter((root) => {
      if (root === path || !isWithin(root, path)) return false;
      if (refuseOutside(tree, region, () => [root]) !== undefined) return true;
      return !tree.holding.isGroup && !isHeldAt(place, tree.ownership(root));
    });
}

/** The refusal for a watch that asked for every node, if it would omit zones. */
export function refuseOmitting(path: string, [zone]: readonly string[]): Refusal | undefined {
  if (zone === undefined) return undefined;
  const message =
    `the residency of ${zone} would make this copy of ${path} incomplete: ` +
    "watch each zone separately, or connect in a region that may hold them all";
  return { code: "RESIDENCY_DENIED", message };
}

const none: readonly string[] = [];
