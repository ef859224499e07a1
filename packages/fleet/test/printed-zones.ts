import { loseRegion, zoneLossJson, type ZoneLossJson } from "../src/loss.ts";

/** The zones of a region's loss, as `meridian plan lose` prints them in JSON. */
export function printedZones(...asked: Parameters<typeof loseRegion>): readonly ZoneLossJson[] {
  return loseRegion(...asked).zones.map(zoneLossJson);
}
