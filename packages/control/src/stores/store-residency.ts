import { type ContentSource, strictestResidency, validatePath } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import type { ZoneTable } from "@meridian/zones";
import { refused } from "../platform/move-refusal.ts";

/**
 * Keeps content within the stricter of two residencies: that which its source had when it was read,
 * and that which the source's root has now.
 * @throws {MeridianError} RESIDENCY_DENIED if `root` is less restricted.
 */
export function refuseWiderResidency(zones: ZoneTable, source: ContentSource, root: string): void {
  const fault = validatePath(root);
  if (fault !== undefined) throw refused(fault);
  const permitted = strictestResidency(zones, source.root || root, source.residency);
  if (permitted === undefined) return;
  if (zones.ownership(root).residency?.every((it) => permitted.includes(it))) return;
  const origin = source.name ? `store ${source.name}` : source.root;
  const remedy = `give ${root} that residency first, with \`meridian zone put\``;
  const message = `the data of ${origin} is restricted to ${permitted.join(",")}: ${remedy}`;
  throw new MeridianError("RESIDENCY_DENIED", message);
}
