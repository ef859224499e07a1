import { MeridianError } from "@meridian/wire";
import { misspeltRegion } from "@meridian/zones";

/**
 * Refuses a region name that looks like a typo of a known region. Callers may also be in a region
 * without a cluster, in which case another region serves them.
 * @throws {MeridianError} BAD_ARGUMENTS, suggesting the region that was probably meant.
 */
export function checkRegion(named: string | undefined, regions: readonly string[]): void {
  const fault = named === undefined ? undefined : misspeltRegion(named, regions);
  if (fault !== undefined) throw new MeridianError("BAD_ARGUMENTS", fault);
}
