import type { RecipeClient } from "../recipes/recipe-context.ts";
import type { OperationOptions } from "../routing/router.ts";
import type { ZoneSettings } from "./zone-settings.ts";
import { zonesPath } from "./zones-path.ts";

/** Maximum number of attempts when another client writes the table concurrently. */
export const attemptsMax = 16;

/** The zone table, and the version that the next write must match. */
export interface ZoneFile {
  readonly zones: readonly ZoneSettings[];
  readonly version: number;
}

/** Reads the zone table from its owner. */
export async function readZones(
  client: RecipeClient,
  options: OperationOptions,
): Promise<ZoneFile> {
  const { text, stat } = await client.get(zonesPath, { ...options, consistency: "strict" });
  // The tree validates the table on write, so no check is needed.
  return { zones: JSON.parse(text) as readonly ZoneSettings[], version: stat.version };
}

/** Returns the table with the zone at a prefix replaced, or removed if `after` is undefined. */
export function zonesWith(
  zones: readonly ZoneSettings[],
  prefix: string,
  after: ZoneSettings | undefined,
): readonly ZoneSettings[] {
  const own = after === undefined ? [] : [after];
  const isKnown = zones.some((zone) => zone.prefix === prefix);
  if (!isKnown) return [...zones, ...own];
  return zones.flatMap((zone) => (zone.prefix === prefix ? own : [zone]));
}
