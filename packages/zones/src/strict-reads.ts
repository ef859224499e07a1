import { componentsOf, overlap, regionTemplate } from "./matcher.ts";
import type { Ownership } from "./ownership.ts";
import { isWithin } from "./path.ts";
import { tablesPath } from "./system-paths.ts";
import type { Zone } from "./zone.ts";

/** A zone whose strict reads the regions serve, as one table has it. */
export interface LocalZone {
  readonly zone: Zone;
  readonly owner: string;
  /** See `ZoneTable.epochOf`. */
  readonly epoch: number;
  /** Whether a change of the zone is being decided. Only its owner serves it then. */
  readonly isClosed: boolean;
  /** The prefixes of the zones that begin inside it. */
  readonly inner: readonly string[];
}

/** Parses who serves a zone's strict reads, or describes what is wrong with the choice. */
export function parseStrictReads(
  fields: ReadonlyMap<string, unknown>,
  { prefix, consistency, replicate }: Zone,
): Pick<Zone, "strictReads"> | string {
  const strictReads = fields.get("strictReads") ?? "owner";
  if (strictReads === "owner") return {};
  if (strictReads !== "local") return "strictReads must be owner or local";
  const needs = "local strict reads require";
  if (consistency !== "strict") return `${needs} a strict zone: set strictReads to owner`;
  if (fields.get("degraded") === "provisional")
    return `${needs} writes that the owner has ordered: set degraded to refuse`;
  if (replicate === "none" || replicate.length === 0)
    return `${needs} mirrors: name the reading regions in replicate`;
  if (prefix === "/" || isWithin(prefix, tablesPath) || prefix.includes(regionTemplate))
    return `${needs} a zone below /, outside ${tablesPath} and without ${regionTemplate}`;
  return { strictReads };
}

/** Whether a region serves a zone's strict reads, so that its writes wait for that region. */
export function isReadIn({ strictReads, replicate, residency }: Zone, region: string): boolean {
  if (strictReads === undefined || replicate === "none") return false;
  const isMirrored = replicate === "all" || replicate.includes(region);
  return isMirrored && residency?.includes(region) !== false;
}

/** The prefixes that begin below a path other than `/`. */
export function prefixesBelow(path: string, prefixes: readonly string[]): readonly string[] {
  return prefixes.filter((it) => componentsOf(it) > componentsOf(path) && overlap(path, it));
}

/** Whether a step ends what the owner of a range has promised to any region that reads it. */
export function endsLocalReads(
  { before, after }: Readonly<Record<"before" | "after", Ownership>>,
  regions: readonly string[],
): boolean {
  if (before.zone.strictReads === undefined) return false;
  if (before.cluster !== after.cluster || before.zone.prefix !== after.zone.prefix) return true;
  return regions.some((it) => isReadIn(before.zone, it) && !isReadIn(after.zone, it));
}
