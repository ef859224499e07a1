import type { Directory } from "@meridian/client/rules";
import {
  type Permit,
  regionTemplate,
  unmatchedHome,
  unmatchedIdentity,
  unmatchedOrigin,
  unmatchedPath,
} from "@meridian/tree";

// New entries of these kinds are refused, but a table keeps those that it has.

/** The zones and regions with which the names in a path are compared. */
type Layout = Pick<Directory, "zones" | "regions">;

/** Describes why a stored rule gives an identity nothing, or returns undefined. */
export function unmatchedPermit({ to, rule }: Permit, layout: Layout): string | undefined {
  return (
    unmatchedIdentity(to, { wildcards: true }) ??
    unmatchedPrefix(rule.prefix, rule.template === true, layout) ??
    (rule.regions && unmatchedOrigin(to, rule.regions))
  );
}

/** Describes why the stored path of a rule or a quota matches nothing, or returns undefined. */
export function unmatchedPrefix(
  path: string,
  isTemplate: boolean,
  { zones, regions }: Layout,
): string | undefined {
  const fault = unmatchedPath(path, { templates: true }) ?? unmatchedHome(path, zones, regions);
  if (fault !== undefined || isTemplate || !path.includes(regionTemplate)) return fault;
  return `${path} is stored as a name, not as a template: remove the entry, and add it again`;
}
