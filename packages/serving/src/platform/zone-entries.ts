import { fenceOf, type Zone, ZoneTable } from "@meridian/tree";

/** An entry of the zone table as stored. Keys with default values may be omitted. */
export type ZoneEntry = Partial<Zone> & Pick<Zone, "prefix" | "consistency">;

/** The prefix component that matches any region. */
export const template = "{region}";

/** The entry that covers a path; undefined if none does. */
export function entryOf(zones: readonly ZoneEntry[], path: string): ZoneEntry | undefined {
  const { zone } = new ZoneTable(zones as readonly Zone[]).ownership(path);
  return zones.includes(zone) && path.startsWith("/") ? zone : undefined;
}

/**
 * The zone that begins at a path, either listed in the table or expanded from a template. Undefined
 * if no zone begins there.
 *
 * With the template `/users/{region}`, a zone with the home `apac` begins at `/users/apac`. No zone
 * begins at `/users` or `/users/apac/ada`.
 */
export function zoneAt(zones: readonly ZoneEntry[], path: string): ZoneEntry | undefined {
  const zone = entryOf(zones, path);
  if (zone === undefined || zone.prefix === path) return zone;
  const [parts, names] = [zone.prefix.split("/"), path.split("/")];
  const region = names[parts.indexOf(template)];
  if (region === undefined || region === "" || names.length !== parts.length) return undefined;
  const fill = (_: string, value: unknown): unknown => (value === template ? region : value);
  return JSON.parse(JSON.stringify({ ...zone, prefix: path }), fill) as ZoneEntry;
}

/** Returns the table with a prefix's entry replaced, or removed if `after` is undefined. */
export function zonesWith(
  zones: readonly ZoneEntry[],
  prefix: string,
  after: ZoneEntry | undefined,
): readonly ZoneEntry[] {
  const own = after === undefined ? [] : [after];
  if (!zones.some((zone) => zone.prefix === prefix)) return [...zones, ...own];
  return zones.flatMap((zone) => (zone.prefix === prefix ? own : [zone]));
}

/**
 * Returns the table without a given entry if that entry equals its template; otherwise undefined.
 * The template inherits the entry's fencing token offset, even if that is 0: the doors conclude
 * from it that its nodes may have zxids of another cluster.
 */
export function zonesRejoined(
  zones: readonly ZoneEntry[],
  prefix: string,
): readonly ZoneEntry[] | undefined {
  const own = zones.find((zone) => zone.prefix === prefix);
  const others = zonesWith(zones, prefix, undefined);
  const [implied, above] = [zoneAt(others, prefix), entryOf(others, prefix)];
  if (own === undefined || implied === undefined || above === undefined) return undefined;
  if (policyOf(own) !== policyOf(implied)) return undefined;
  const fence = Math.max(fenceOf(above), fenceOf(own));
  return zonesWith(others, above.prefix, { ...above, fence });
}

function policyOf(zone: ZoneEntry): string {
  return JSON.stringify({ ...zone, moved: undefined, fence: undefined });
}
