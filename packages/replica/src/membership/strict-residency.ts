import type { Entry } from "@meridian/consensus";
import { decodeCommand } from "@meridian/serving";
import { type Tree, writesZones } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import type { Replica } from "../replica.ts";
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

/**
 * Whether a group's zones may be about to get another residency. A handover closes such a zone, and
 * then asks for the members. So a member that joins before that table is in the log is seen.
 */
export function mayGetResidency(replica: Pick<Replica, "tree" | "unapplied">): boolean {
  const { isGroup, zones } = replica.tree.holding;
  if (!isGroup) return false;
  return zones.placements.closed.length > 0 || replica.unapplied().some(mayHaveTable);
}

function mayHaveTable({ kind, data }: Entry): boolean {
  if (kind !== "command") return false;
  const { operation } = decodeCommand(data);
  return operation.kind === "seed-remote" || writesZones(operation);
}
