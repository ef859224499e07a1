import type { Operation, Tree } from "@meridian/tree";
import type { Refusal } from "../refusal.ts";

/** The heap that a deleted key takes until its command has been applied and answered. */
const deletionBytes = 2 * 1024;
/** The part of `commandBytes` that is left beside a full tree. */
const spareShare = 1 / 3;
/** The keys that one command may delete while other stores wait. They take about a second. */
const sharedKeysMax = 100_000;

/**
 * Refuses a range delete whose changes would not fit into the heap. Every member would run out of
 * memory while it applies the command, and again after each restart. Beside other stores, it
 * also refuses one that would pause them for so long that they lose their leases.
 */
export function refuseLargeDelete(
  tree: Tree,
  operation: Operation,
  commandBytes: number,
): Refusal | undefined {
  const roomBytes = Math.max(spareShare * commandBytes, commandBytes - tree.footprint.heapBytes);
  const keysMax = keysMaxOf(tree, roomBytes);
  if (!tree.values.mayDeleteMore(operation, keysMax)) return undefined;
  const message = `one call may delete ${keysMax} keys here: delete the range in parts`;
  return { code: "TOO_LARGE", message, hint: "heap" };
}

/**
 * Refuses another key for a lease, or another ephemeral znode for a door's session. They all end in
 * one command, which cannot be refused, and by then the tree may be full.
 */
export function refuseLargeOwner(
  tree: Tree,
  session: number,
  commandBytes: number,
): Refusal | undefined {
  const keysMax = keysMaxOf(tree, spareShare * commandBytes);
  if (!tree.values.mayDeleteMore({ kind: "close-session", session }, keysMax)) return undefined;
  const message = `one lease or session may own ${keysMax} keys here: use several`;
  return { code: "QUOTA_EXCEEDED", message, hint: "heap" };
}

function keysMaxOf({ stores }: Tree, roomBytes: number): number {
  const keysMax = Math.floor(roomBytes / deletionBytes);
  return stores.served.size > 1 ? Math.min(keysMax, sharedKeysMax) : keysMax;
}
