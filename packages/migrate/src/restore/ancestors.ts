import type { NodeRecord, Surroundings } from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import { hasCode } from "@meridian/input";
import { isWithin } from "@meridian/tree";

/**
 * The znodes that give the missing ancestors of `nodes` the ACLs that they had. They have no data,
 * since they are outside the restored path. A create with `parents` would leave them open.
 */
export async function guardedAncestors(
  meridian: Pick<Meridian, "exists">,
  nodes: readonly NodeRecord[],
  surroundings: readonly Surroundings[],
): Promise<readonly NodeRecord[]> {
  const added = new Map<string, NodeRecord>();
  for (const { path, access } of surroundings.flatMap(({ ancestors }) => ancestors)) {
    if (access === undefined || added.has(path) || nodes.some((it) => it.path === path)) continue;
    const isNeeded = nodes.some((it) => it.ephemeral !== true && isWithin(it.path, path));
    if (isNeeded && (await presenceOf(meridian, path)) !== "present")
      added.set(path, { path, data: "", access });
  }
  return [...added.values()];
}

/**
 * Whether a znode exists, or is only the stand-in that a zone implies. A caller that may not know
 * cannot create it either, so for that caller it is present.
 */
export async function presenceOf(
  meridian: Pick<Meridian, "exists">,
  path: string,
  consistency?: "eventual",
): Promise<"present" | "implied" | "missing"> {
  try {
    const { stat } = await meridian.exists(path, { consistency });
    if (stat === undefined) return "missing";
    return stat.czxid === 0 ? "implied" : "present";
  } catch (error) {
    if (!hasCode(error, "PERMISSION_DENIED")) throw error;
    return "present";
  }
}
