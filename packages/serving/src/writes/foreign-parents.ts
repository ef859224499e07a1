import { failed, type Operation, type Refused } from "@meridian/tree";
import { parentOf } from "@meridian/zones";
import { type Clock, sleep } from "../clock.ts";
import { isHeldAt } from "../residency.ts";
import type { ServingNode } from "../serving-node.ts";

/** The part of a node that knows the parents in its mirrors. */
export type ParentKeeper = Pick<ServingNode, "tree" | "place" | "ageMs">;

/** A znode that a create with `parents` needs, but that only another cluster can write. */
interface ForeignParent {
  readonly path: string;
  readonly home: string;
}

/** How long a write waits until the mirror of the parent's home is known to be current. */
const proofMaxMs = 3_000;
const pollMs = 25;

/**
 * The foreign parent that a write needs, and that this node's mirror lacks. Suppose `/teams` is
 * strict, and `/teams/{region}/logs` is regional. Then no write in the region can create
 * `/teams/blue`. A cluster without a mirror of that parent cannot tell, and finds none.
 */
export function missingParentOf(
  member: ParentKeeper,
  operation: Operation,
): ForeignParent | undefined {
  if (!member.tree.holding.zones.hasOpenTemplates) return undefined;
  for (const part of operation.kind === "multi" ? operation.operations : [operation]) {
    const missing = part.kind === "create" && part.parents && missingAbove(member, part.path);
    if (missing) return missing;
  }
  return undefined;
}

/**
 * Refuses a write whose foreign parent does not exist. The caller may have just created it, so the
 * refusal waits until the mirror has everything from before `sinceMs`, when the write had arrived.
 */
export async function refuseOrphan(
  member: ParentKeeper,
  operation: Operation,
  sinceMs: number,
  clock: Clock,
): Promise<Refused | undefined> {
  for (; ; await sleep(clock, pollMs)) {
    const missing = missingParentOf(member, operation);
    if (missing === undefined) return undefined;
    const { path, home } = missing;
    const waitedMs = clock.nowMs() - sinceMs;
    const isWhole = member.tree.copies.tornAt(path, false) === undefined;
    if (isWhole && member.ageMs(home) < waitedMs) {
      const cause = `\`parents\` cannot create a znode whose home is ${home}`;
      return failed({ code: "BAD_ARGUMENTS", message: `${cause}: create ${path} first` });
    }
    if (waitedMs < proofMaxMs) continue;
    const cause = `${member.place.cluster} has not heard from ${home}`;
    return failed({ code: "STALE", message: `${cause}, so it cannot tell whether ${path} exists` });
  }
}

function missingAbove({ tree, place }: ParentKeeper, written: string): ForeignParent | undefined {
  for (let path = parentOf(written); path !== "/"; path = parentOf(path)) {
    if (tree.stat(path) !== undefined) return undefined;
    const ownership = tree.ownership(path);
    const { cluster: home = place.cluster } = ownership;
    if (home === place.cluster) continue;
    return tree.holding.has(path) && isHeldAt(place, ownership) ? { path, home } : undefined;
  }
  return undefined;
}
