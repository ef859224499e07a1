import { sameConflict, sameOwners, type Zone, type ZoneTable } from "@meridian/zones";

/** Prefixes of zones that are in only one of the tables, or whose rules differ. */
export function changedPrefixes(before: ZoneTable, after: ZoneTable): readonly string[] {
  const old = new Map(before.zones.map((zone) => [zone.prefix, zone]));
  const prefixes: string[] = [];
  for (const zone of after.zones) {
    const known = old.get(zone.prefix);
    if (known === undefined || !isAlike(known, zone)) {
      prefixes.push(zone.prefix);
    }
    old.delete(zone.prefix);
  }
  return [...prefixes, ...old.keys()];
}

function isAlike(a: Zone, b: Zone): boolean {
  const isKeptAlike = String(a.residency) === String(b.residency);
  return sameOwners(a, b) && sameConflict(a, b) && isKeptAlike;
}
