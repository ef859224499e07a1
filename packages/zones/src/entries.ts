import { fenceOf, type HomeMoves } from "./home-move.ts";
import { componentsOf, type Prefixed, regionTemplate, zoneOf } from "./matcher.ts";
import type { Zone } from "./zone.ts";

/** An entry of the zone table as stored. Keys with default values may be omitted. */
export type ZoneEntry = Partial<Zone> & Pick<Zone, "prefix" | "consistency">;

/**
 * The settings that apply to a path, with any template expanded. For example, under `/users/apac`,
 * the zone `/users/{region}` has the home `apac`. The returned prefix is not expanded.
 */
export function settingsAt<Entry extends Prefixed>(
  zones: readonly Entry[],
  path: string,
): Entry | undefined {
  const zone = zoneOf(zones, path);
  if (zone === undefined) return undefined;
  const region = path.split("/")[zone.prefix.split("/").indexOf(regionTemplate)];
  if (region === undefined) return zone;
  const fill = (_: string, value: unknown): unknown => (value === regionTemplate ? region : value);
  return JSON.parse(JSON.stringify(zone), fill) as Entry;
}

/**
 * The zone that begins at a path, either listed in the table or expanded from a template. Undefined
 * if no zone begins there.
 *
 * With the template `/users/{region}`, a zone with the home `apac` begins at `/users/apac`. No zone
 * begins at `/users` or `/users/apac/ada`.
 */
export function zoneAt(zones: readonly ZoneEntry[], path: string): ZoneEntry | undefined {
  const written = settingsAt(zones, path);
  const zone = written && withoutAsync(written);
  if (zone === undefined || zone.prefix === path) return zone;
  const isRoot = componentsOf(path) === componentsOf(zone.prefix) && !path.includes("//");
  return isRoot && zone.prefix !== "/" ? { ...zone, prefix: path } : undefined;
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
  const implied = zoneAt(others, prefix);
  const above = zoneOf(others, prefix);
  if (own === undefined || implied === undefined || above === undefined) return undefined;
  if (own.moved?.revision !== undefined || policyOf(own) !== policyOf(implied)) return undefined;
  const fence = Math.max(fenceOf(above), fenceOf(own));
  return zonesWith(others, above.prefix, { ...above, fence });
}

/** An entry may spell out the default of `acks`, which must not pass for a request of them. */
function withoutAsync(entry: ZoneEntry): ZoneEntry {
  const { acks, ...others } = entry;
  return String(acks) === "async" ? others : entry;
}

function policyOf(zone: ZoneEntry): string {
  return JSON.stringify({ ...withoutAsync(zone), moved: undefined, fence: undefined });
}

/** Returns the table with a prefix's entry replaced, or removed if `after` is undefined. */
export function zonesWith<Entry extends Prefixed>(
  zones: readonly Entry[],
  prefix: string,
  after: Entry | undefined,
): readonly Entry[] {
  const own = after === undefined ? [] : [after];
  if (!zones.some((zone) => zone.prefix === prefix)) return [...zones, ...own];
  return zones.flatMap((zone) => (zone.prefix === prefix ? own : [zone]));
}

/**
 * Adjusts a zone table after a change to one prefix so that fencing tokens never decrease: the zone
 * that now covers the prefix gets at least `fence`, which defaults to the previous zone's offset.
 */
export function keepingFence<Entry extends Prefixed & HomeMoves>(
  before: readonly Entry[],
  after: readonly Entry[],
  prefix: string,
  fence?: number,
): readonly Entry[] {
  const [old, now] = [before, after].map((zones) => zoneOf(zones, prefix));
  if (old === undefined || now === undefined) return after;
  const least = fence ?? fenceOf(old);
  return fenceOf(now) >= least ? after : zonesWith(after, now.prefix, { ...now, fence: least });
}
