import type { ZoneTable } from "@meridian/zones";
import type { Stat } from "../nodes/stat.ts";
import type { Result } from "../result.ts";

/** A cluster with its present zone table. */
interface Writer {
  readonly cluster: string;
  readonly zones: ZoneTable;
}

/** The offset that a cluster adds to its indexes to form fencing tokens; 0 for foreign paths. */
export function fenceAt({ zones, cluster }: Writer, path: string): number {
  if (!zones.isFenced) return 0;
  return zones.ownership(path).cluster === cluster ? zones.fenceAt(path) : 0;
}

/** Adds the present offset to the result of a write that is being applied. */
export function withFence(writer: Writer, result: Result): Result {
  if (result.kind !== "node" && result.kind !== "multi") return result;
  const fence = fenceAt(writer, (result.kind === "node" ? result : result.parts[0])?.path ?? "/");
  return fence === 0 ? result : { ...result, fence };
}

/**
 * The offset that was in force when a write was applied. The present one may differ: a response
 * waits for acks or is repeated, and meanwhile the zone may leave, or return with another offset.
 */
export function fenceOfResult(
  tree: { fenceAt(path: string): number; stat(path: string): Stat | undefined },
  result: Result,
): number {
  if (result.kind !== "node" && result.kind !== "multi") return 0;
  if (result.fence !== undefined) return result.fence;
  // Snapshots of earlier releases omit the offset. The present one holds for a written node that
  // still exists, unless the node keeps a token from before the offset changed.
  const written = result.kind === "node" ? result : result.parts.findLast(({ stat }) => stat);
  const fence = written === undefined ? 0 : tree.fenceAt(written.path);
  if (written === undefined || fence === 0) return 0;
  const stat = tree.stat(written.path);
  return stat?.czxid === written.stat?.czxid && stat?.fencingToken === undefined ? fence : 0;
}
