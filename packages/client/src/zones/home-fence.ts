import { zoneOf } from "./zone-choice.ts";
import { zonesWith } from "./zone-file.ts";
import type { ZoneSettings } from "./zone-settings.ts";

/** Returns the offset that is added to the owner's log indexes to form a zone's fencing tokens. */
export function fenceOf({ fence = 0, moved }: ZoneSettings): number {
  return Math.max(fence, moved?.fence ?? 0);
}

/**
 * Adjusts a zone table after a change to one prefix so that fencing tokens never decrease: the zone
 * that now covers the prefix gets at least `fence`, which defaults to the previous zone's offset.
 */
export function keepingFence(
  before: readonly ZoneSettings[],
  after: readonly ZoneSettings[],
  prefix: string,
  fence?: number,
): readonly ZoneSettings[] {
  const [old, now] = [before, after].map((zones) => zoneOf(zones, prefix));
  if (old === undefined || now === undefined) return after;
  const least = fence ?? fenceOf(old);
  return fenceOf(now) >= least ? after : zonesWith(after, now.prefix, { ...now, fence: least });
}
