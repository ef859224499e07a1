import type { Stat } from "./receipt.ts";

/**
 * Tells a znode from all others that have had its path. Every `Stat` is one. The index alone would
 * not do, since it may return after a move or a restore.
 */
export type Creation = Pick<Stat, "czxid" | "ctimeMs">;

/** The creation of the znode that a Stat describes. */
export function creationOf({ czxid, ctimeMs }: Creation): Creation {
  return { czxid, ctimeMs };
}

/** Whether a Stat describes that znode, and no other at its path. */
export function isCreation(stat: Creation | undefined, { czxid, ctimeMs }: Creation): boolean {
  return stat?.czxid === czxid && stat.ctimeMs === ctimeMs;
}
