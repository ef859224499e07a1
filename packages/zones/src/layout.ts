import { typedPolicies } from "@meridian/merge";

/**
 * How a zone stores a counter, a set or a map. `whole`: in the znode at its path. `spread`: in
 * children of that znode, so that concurrent updates in several regions do not replace each other.
 */
export type Layout = "whole" | "spread";

/** The layout of a zone's counters, sets and maps. */
export function layoutOf(zone: Readonly<Record<"consistency" | "conflict", string>>): Layout {
  return zone.consistency === "eventual" && !typedPolicies.has(zone.conflict) ? "spread" : "whole";
}
