import { type Tree, zonesAdopted } from "@meridian/tree";
import { Command } from "@meridian/wire";

/**
 * The command by which a standalone region of the first release takes its strict zones, which no
 * global tier exists to own. It applies only to the present zone table, so a later leader may
 * repeat it. Undefined if the region has ever heard of another cluster.
 */
export function adoptionOfStrictZones(
  tree: Tree,
  region: string,
  timeMs: number,
): Uint8Array | undefined {
  if (tree.cursors().size > 0) return undefined;
  const { version, zones: strict } = tree.zones();
  const zones = Buffer.from(zonesAdopted({ zones: strict }, region));
  return Command.encode({ timeMs, grow: { regions: [], zones, version } });
}
