import type { Sites } from "@meridian/routing";
import { MeridianError } from "@meridian/wire";
import { regionTemplate, type ResidencySettings, unmatchedRegion } from "@meridian/zones";

interface Restricted extends ResidencySettings {
  readonly prefix: string;
  readonly consistency: string;
  readonly home?: string;
}

/** The regions that may hold the data of a zone, if the zone lists them. */
export function holdersOf(
  { residency = "all" }: ResidencySettings,
  regions: readonly string[],
): readonly string[] {
  if (residency === "all" || residency.includes(regionTemplate)) return regions;
  return regions.filter((region) => residency.includes(region));
}

/**
 * Rejects a residency that the platform cannot enforce.
 * @throws {MeridianError} BAD_ARGUMENTS, with the cause and the alternatives.
 */
export function checkResidency(zone: Restricted, sites: Sites): void {
  const { prefix, consistency, residency } = zone;
  if (residency === undefined || residency === "all") return;
  for (const name of residency) {
    const fault = name === regionTemplate ? undefined : unmatchedRegion(name, sites.all);
    if (fault !== undefined) throw refused(fault);
  }
  const missing = sites.global.filter((region) => !residency.includes(region));
  // The servers check the sites of a zone that names its group.
  if (consistency === "strict" && !zone.home && missing.length > 0) {
    throw refused(
      `${prefix} is strict, and the global tier also stores its log in ${listOf(missing)}: ` +
        "add these regions to the residency, " +
        "or make the zone regional with a home in a permitted region",
    );
  }
  const isKept = residency.some((name) => name === regionTemplate || sites.regional.includes(name));
  if (consistency === "eventual" && !isKept) {
    throw refused(
      `none of ${listOf(residency)} stores eventual zones; ` +
        `regions that do: ${listOf(sites.regional)}`,
    );
  }
}

function listOf(names: readonly string[]): string {
  return names.join(", ");
}

function refused(message: string): MeridianError {
  return new MeridianError("BAD_ARGUMENTS", message);
}
