import type { Operation, Tree } from "@meridian/tree";
import type { Refusal } from "../refusal.ts";

/** The heap that a deleted key takes until its command has been applied and answered. */
const deletionBytes = 2 * 1024;
/** The part of `commandBytes` that is left beside a full tree. */
const spareShare = 1 / 3;

/**
 * Refuses a range delete whose changes would not fit into the heap. Every member would run out of
 * memory while it applies the command, and again after each restart.
 */
export function refuseLargeDelete(
  tree: Tree,
  operation: Operation,
  commandBytes: number,
): Refusal | undefined {
  const roomBytes = Math.max(spareShare * commandBytes, commandBytes - tree.footprint.heapBytes);
  const keysMax = Math.floor(roomBytes / deletionBytes);
  if (!tree.values.mayDeleteMore(operation, keysMax)) return undefined;
  const message = `this node's heap lets one call delete ${keysMax} keys: delete the range in parts`;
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
  const keysMax = Math.floor((spareShare * commandBytes) / deletionBytes);
  if (!tree.values.mayDeleteMore({ kind: "close-session", session }, keysMax)) return undefined;
  const message = `this node's heap lets one lease or session own ${keysMax} keys: use several`;
  return { code: "QUOTA_EXCEEDED", message, hint: "heap" };
}
