import { regionTemplate } from "./matcher.ts";
import { quote } from "./path.ts";
import { groupRecords, type ZoneTable } from "./zone-table.ts";

// These checks are for what is new or changed. The tables' parsers must not call them: they run
// when a log is replayed, and must accept whatever any release has stored.

/**
 * Describes why a name matches none of the regions, or returns undefined. A caller that accepts
 * `{region}` skips it first.
 */
export function unmatchedRegion(name: string, regions: readonly string[]): string | undefined {
  if (regions.includes(name)) return undefined;
  const known = regions.length > 0 ? `the regions are ${regions.join(", ")}` : "there are none";
  return `there is no region ${/^[\w.-]+$/.test(name) ? name : quote(name)}; ${known}`;
}

/** Where a path is given. */
export interface PathScope {
  /** Whether one component may be `{region}`. */
  readonly templates: boolean;
}

/**
 * Describes why a prefix would not match the paths that it seems to name, or returns undefined.
 * A wildcard or a placeholder is an ordinary character in a path. `validatePrefix` checks the form.
 */
export function unmatchedPath(path: string, { templates }: PathScope): string | undefined {
  const parts = path.split("/");
  const starAt = parts.findIndex((part) => part.includes("*"));
  if (starAt !== -1) {
    const parent = parts.slice(0, starAt).join("/") || "/";
    const isTail = starAt === parts.length - 1 && /^\*+$/.test(parts[starAt] ?? "");
    const remedy = isTail ? `use ${parent}, which covers` : `name each path, or use ${parent} for`;
    return `* is no wildcard in ${path}: ${remedy} the whole subtree`;
  }
  const placeholders = parts.filter((part) => /\{.*\}/.test(part));
  if (placeholders.length === 0) return undefined;
  if (!templates) return `${path} cannot be a template: write the name in place of the braces`;
  const wrong = placeholders.find((part) => part !== regionTemplate);
  if (wrong !== undefined)
    return `${wrong} is no template: only ${regionTemplate} is, as a whole component of ${path}`;
  return placeholders.length > 1 ? `${path} may have only one ${regionTemplate}` : undefined;
}

/** Describes why nothing can be written at a path whose zone takes its home from a wrong name. */
export function unmatchedHome(
  path: string,
  zones: ZoneTable,
  regions: readonly string[],
): string | undefined {
  const { zone, home } = zones.ownership(path);
  if (zone.home !== regionTemplate || home === regionTemplate || zone === groupRecords)
    return undefined;
  const fault = unmatchedRegion(home, regions);
  return fault && `${path} is in the zone ${zone.prefix}, but ${fault}`;
}
