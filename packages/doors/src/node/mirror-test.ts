import { type ClusterView, planRead, silentMs } from "@meridian/serving";
import { Consistency } from "@meridian/wire";
import { zoneRoots } from "../etcd/moved/foreign-zones.ts";

/**
 * Returns a test of whether a node's mirror can stand in for a cluster at a door's root: that
 * cluster owns all zones there, the node mirrors them all, and it has had news lately.
 */
export function mirrorTest(
  node: Pick<ClusterView, "place" | "tree" | "ageMs">,
  root: string,
): (home: string, ageMaxMs?: number) => boolean {
  let zones: unknown;
  let owner: string | undefined;
  const soleOwner = (): string | undefined => {
    const { place, tree } = node;
    const { cluster } = tree.ownership(root);
    const isWhole = zoneRoots({ tree, root }).every((path) => {
      const ownership = tree.ownership(path);
      // A provisional write would show before its owner has it.
      if (ownership.cluster !== cluster || ownership.zone.degraded === "provisional") return false;
      return planRead(place, ownership, Consistency.EVENTUAL).kind === "serve";
    });
    return isWhole && cluster !== place.cluster ? cluster : undefined;
  };
  return (home, ageMaxMs = silentMs) => {
    if (node.tree.cluster === "") return false;
    if (zones !== node.tree.zonesInForce) {
      zones = node.tree.zonesInForce;
      owner = soleOwner();
    }
    return owner === home && node.ageMs(home) <= ageMaxMs;
  };
}
