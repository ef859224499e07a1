import { regionTemplate } from "./matcher.ts";
import { isWithin, quote } from "./path.ts";
import { tablesPath } from "./system-paths.ts";

/**
 * Restricts the regions that may store a zone's data, and sets how callers elsewhere are treated.
 */
export interface ResidencyPolicy {
  /**
   * Regions that may hold the nodes' data and names. Defaults to all regions. `{region}` means the
   * region named in the path.
   */
  readonly residency?: readonly string[];
  /**
   * Whether callers in other regions are `routed` to a permitted region (the default) or `refused`.
   */
  readonly outside?: "routed" | "refused";
  /** The part of `residency` to which an eventual zone narrows, once its data is there. */
  readonly nextResidency?: readonly string[];
}

/** The fields of a zone that determine which residencies are valid. */
interface Restricted {
  readonly prefix: string;
  readonly consistency: string;
  readonly home: string;
}

/** The zone table keys that this file parses. */
export const residencyKeys: readonly string[] = ["residency", "outside", "nextResidency"];

/** Parses the residency of a zone, or describes what is wrong with it. */
export function parseResidency(
  fields: ReadonlyMap<string, unknown>,
  zone: Restricted,
): ResidencyPolicy | string {
  const residency = fields.get("residency");
  const outside = fields.get("outside");
  if (outside !== undefined && outside !== "routed" && outside !== "refused") {
    return "outside must be routed or refused";
  }
  if (residency === undefined) {
    return outside === undefined ? {} : "outside requires residency";
  }
  if (!isListOfNames(residency)) return "residency must be a non-empty array of regions";
  const fault = faultOfResidency(residency, zone);
  if (fault !== undefined) return fault;
  const next = fields.get("nextResidency");
  // A written table may keep the key while it names another residency, which then counts.
  const isNext = isListOfNames(next) && next.every((it) => residency.includes(it));
  return { residency, ...(outside && { outside }), ...(isNext && { nextResidency: next }) };
}

/** Whether a region may hold the data of a path with this ownership. */
export function mayHold(
  { residency }: { readonly residency?: readonly string[] | undefined },
  region: string,
): boolean {
  return residency === undefined || residency.includes(region);
}

/** The settings that keep a zone's data from some nodes or callers. An empty list means all. */
interface Restrictions {
  readonly residency?: "all" | readonly string[] | undefined;
  readonly outside?: string | undefined;
  readonly edge?: string | undefined;
}

/** Whether a change keeps a zone's data from a region, an edge or a caller that has had it. */
export function restrictsMore(before: Restrictions = {}, after: Restrictions = {}): boolean {
  if (after.outside === "refused" && before.outside !== "refused") return true;
  if (after.edge === "none" && before.edge !== "none") return true;
  const listOf = ({ residency = [] }: Restrictions) => (residency === "all" ? [] : residency);
  const old = listOf(before);
  const now = listOf(after);
  return now.length > 0 && (old.length === 0 || old.some((region) => !now.includes(region)));
}

function faultOfResidency(
  residency: readonly string[],
  { prefix, consistency, home }: Restricted,
): string | undefined {
  if (prefix === "/" || isWithin(prefix, tablesPath)) {
    return `every region needs ${prefix}, so it cannot have a residency: restrict zones below /`;
  }
  if (residency.includes(regionTemplate)) {
    if (!prefix.split("/").includes(regionTemplate)) {
      return `a residency of ${regionTemplate} requires it as a component of the prefix`;
    }
    if (consistency === "strict")
      return `a strict zone cannot have a residency of ${regionTemplate}`;
  }
  if (consistency !== "regional" || residency.includes(home)) return undefined;
  return `the residency ${quote(residency.join(","))} excludes the home, ${home}`;
}

function isListOfNames(value: unknown): value is readonly string[] {
  if (!Array.isArray(value) || value.length === 0) return false;
  return value.every((name) => typeof name === "string" && name !== "");
}

/** What keeps a zone's data from callers and edges, beside its residency. */
export interface Confinement {
  readonly isClosed?: boolean | undefined;
  readonly isKeptFromEdges?: boolean | undefined;
}

/** The flags of `zone put` that `after` lacks to confine data as `before` does, or undefined. */
export function lostConfinement(before: Confinement, after: Confinement): string | undefined {
  const flags = [];
  if (before.isClosed === true && after.isClosed !== true) flags.push("--outside refused");
  if (before.isKeptFromEdges === true && after.isKeptFromEdges !== true) flags.push("--edge none");
  return flags.join(" ") || undefined;
}
