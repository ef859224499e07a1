import { accessPath, isSuper, refuseUnconfirmed } from "@meridian/tree";
import type { Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";

/**
 * Refuses every request once the access rules are older than their grace period. A partitioned
 * region receives no revocations, so `graceMs` limits how long it keeps serving. The rules
 * of a backup count as outdated too, for all but admins, until an admin has confirmed them.
 */
export function refuseOutdated(
  member: Pick<ServingNode, "tree" | "ageMs" | "place">,
  identities: readonly string[],
): Refusal | undefined {
  const { tree } = member;
  const unconfirmed = tree.isUnconfirmed ? refuseUnconfirmed(identities) : undefined;
  if (unconfirmed !== undefined) return unconfirmed;
  const graceMs = tree.rules?.table?.graceMs;
  if (graceMs === undefined || isSuper(identities)) return undefined;
  const ageMs = member.ageMs(tree.ownership(accessPath).cluster ?? member.place.cluster);
  if (ageMs <= graceMs) return undefined;
  const message =
    "the access rules on this node have not been refreshed within " +
    `their graceMs (${graceMs} ms): try another region`;
  return { code: "PERMISSION_DENIED", message };
}
