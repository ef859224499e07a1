import { zoneOf } from "./zone-choice.ts";
import { zonesWith } from "./zone-file.ts";
import type { ZoneSettings } from "./zone-settings.ts";

/** What fencing tokens of a zone add to indexes of its owner. */
function fenceOf({ fence = 0, moved }: ZoneSettings): number {
  return Math.max(fence, moved?.fence ?? 0);
}

/**
 * A zone table after a change of one prefix, whose fencing tokens do not fall: the zone that rules
 * it now adds at least as much to indexes as the one before.
 */
export function keepingFence(
  before: readonly ZoneSettings[],
  after: readonly ZoneSettings[],
  prefix: string,
): readonly ZoneSettings[] {
  const [old, now] = [before, after].map((zones) => zoneOf(zones, prefix));
  if (old === undefined || now === undefined || fenceOf(now) >= fenceOf(old)) return after;
  return zonesWith(after, now.prefix, { ...now, fence: fenceOf(old) });
}
