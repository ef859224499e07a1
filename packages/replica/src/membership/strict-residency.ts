import type { Tree } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import type { NewMember } from "./membership-plan.ts";

/**
 * Refuses new members in a region that is excluded by the residency rule of a group's zone. Every
 * member of a group, including a witness, keeps the log of all its zones.
 * @throws {MeridianError} CHANGE_REFUSED, naming the zone.
 */
export function checkStrictResidency(tree: Tree, members: readonly NewMember[]): void {
  if (!tree.holding.isGroup || !tree.isRestricted) return;
  const strict = tree.zones().zones.filter(({ prefix }) => tree.holding.has(prefix));
  for (const { node, region } of members) {
    const zone = strict.find(({ residency }) => residency?.includes(region) === false);
    if (zone === undefined) continue;
    const found = `${node} would store data of ${zone.prefix}, which is not allowed in ${region}`;
    const message = `${found}: add the region to the zone's residency first`;
    throw new MeridianError("CHANGE_REFUSED", message, { hint: "residency" });
  }
}
