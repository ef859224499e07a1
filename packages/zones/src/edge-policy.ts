import { isWithin } from "./path.ts";
import { tablesPath } from "./system-paths.ts";

/** How edges copy a zone: all of it, the parts that are read there, or nothing. */
export type EdgeCopies = "mirror" | "on-demand" | "none";

/** A zone's policy for edges. */
export interface EdgePolicy {
  /**
   * How edges copy the zone; `mirror` by default. The data of a zone with `none` is never sent to
   * an edge.
   */
  readonly edge?: Exclude<EdgeCopies, "mirror">;
}

/** The zone table keys that this file parses. */
export const edgeKeys: readonly string[] = ["edge"];

/** Parses a zone's edge policy, or describes what is wrong with it. */
export function parseEdge(
  fields: ReadonlyMap<string, unknown>,
  { prefix }: { readonly prefix: string },
): EdgePolicy | string {
  const edge = fields.get("edge") ?? "mirror";
  if (edge === "mirror") return {};
  if (edge !== "on-demand" && edge !== "none") return "edge must be mirror, on-demand or none";
  if (prefix !== "/" && !isWithin(prefix, tablesPath)) return { edge };
  return (
    `every edge needs ${prefix}, so its edge policy must be mirror: ` +
    "restrict zones below / instead"
  );
}

/** An edge that follows a cluster. */
export interface EdgeConsumer {
  /**
   * The subtrees of `on-demand` zones that the edge copies. If absent, it copies such zones
   * completely.
   */
  readonly parts?: readonly string[];
}

/** Whether a path may be sent to an edge. */
export function mayCopy(
  { zone }: { readonly zone: EdgePolicy },
  path: string,
  { parts }: EdgeConsumer,
): boolean {
  if (zone.edge === undefined) return true;
  if (zone.edge === "none") return false;
  return parts === undefined || parts.some((part) => isWithin(path, part));
}
