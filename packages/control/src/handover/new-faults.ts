import type { Sites } from "@meridian/serving";
import type { ZoneViolation } from "@meridian/tree";
import {
  regionTemplate,
  strayTemplates,
  unmatchedPath,
  unmatchedRegion,
  type Zone,
  type ZoneTable,
} from "@meridian/zones";

/**
 * Finds the names that match nothing, and the stray templates, that a step adds to the zone table.
 * Those that the old table has stay, so they block no other change.
 */
export function newFaults(old: ZoneTable, now: ZoneTable, sites: Sites): readonly ZoneViolation[] {
  const unmatched = now.zones.flatMap((zone) => {
    const reason = unmatchedIn(zone, old.ownership(zone.prefix).zone, sites);
    return reason === undefined ? [] : { path: zone.prefix, reason };
  });
  const known = new Set(strayTemplates(old, sites.regional).map(({ prefix }) => prefix));
  const strays = strayTemplates(now, sites.regional).filter(({ prefix }) => !known.has(prefix));
  return [...unmatched, ...strays.map(({ prefix, reason }) => ({ path: prefix, reason }))];
}

/** `before` is the zone itself, or the one from which a new zone inherits. */
function unmatchedIn(zone: Zone, before: Zone, { all, regional }: Sites): string | undefined {
  const { prefix } = zone;
  const isFilled = (name: string) => name === regionTemplate && prefix.includes(regionTemplate);
  const mirrors = added(zone.replicate, before.replicate).filter((name) => !isFilled(name));
  return [
    prefix === before.prefix ? undefined : unmatchedPath(prefix, { templates: true }),
    ...mirrors.map((name) => unmatchedRegion(name, all)),
    ...added(zone.priority, before.priority).map((name) => unmatchedRegion(name, regional)),
  ].find((fault) => fault !== undefined);
}

function added(now: Zone["replicate"] = [], before: Zone["replicate"] = []): readonly string[] {
  if (typeof now === "string") return [];
  return typeof before === "string" ? now : now.filter((name) => !before.includes(name));
}
