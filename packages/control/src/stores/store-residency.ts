import { type ContentSource, strictestRestrictions, validatePath } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import { lostConfinement, type ZoneTable } from "@meridian/zones";
import { refused } from "../platform/move-refusal.ts";

/**
 * Keeps content within the stricter of two sets of restrictions: those that its source had when it
 * was read, and those that the source's root has now.
 * @throws {MeridianError} RESIDENCY_DENIED if `root` is less restricted.
 */
export function refuseWiderResidency(zones: ZoneTable, source: ContentSource, root: string): void {
  const fault = validatePath(root);
  if (fault !== undefined) throw refused(fault);
  const kept = strictestRestrictions(zones, source.root || root, source);
  const target = zones.ownership(root);
  const { residency: permitted = [] } = kept;
  const data = `the data of ${source.name ? `store ${source.name}` : source.root}`;
  if (permitted.length > 0 && !target.residency?.every((it) => permitted.includes(it))) {
    const remedy = `give ${root} that residency first, with \`meridian zone put\``;
    const message = `${data} is restricted to ${permitted.join(",")}: ${remedy}`;
    throw new MeridianError("RESIDENCY_DENIED", message);
  }
  const flags = lostConfinement(kept, target);
  if (flags === undefined) return;
  const remedy = `give ${root} the same first, with \`meridian zone put\``;
  throw new MeridianError("RESIDENCY_DENIED", `${data} has ${flags}: ${remedy}`);
}
