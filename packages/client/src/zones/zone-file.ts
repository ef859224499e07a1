import type { RecipeClient } from "../recipes/recipe-context.ts";
import type { OperationOptions } from "../routing/router.ts";
import type { ZoneSettings } from "./zone-settings.ts";
import { zonesPath } from "./zones-path.ts";

/** The zone table, and its version for the next write. */
export interface ZoneFile {
  readonly zones: readonly ZoneSettings[];
  readonly version: number;
}

/** Reads the zone table where it is kept. */
export async function readZones(
  client: RecipeClient,
  options: OperationOptions,
): Promise<ZoneFile> {
  const { text, stat } = await client.get(zonesPath, { ...options, consistency: "strict" });
  // The tree accepts only a sound table, so there is nothing to check.
  return { zones: JSON.parse(text) as readonly ZoneSettings[], version: stat.version };
}

/** A table in which the zone of a prefix is another one. `after` undefined: it ends. */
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
