import type { NodeRecord, RestoreResult } from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import { parseCounter } from "@meridian/tree";
import { unlessMissing } from "@meridian/wire";
import { isPart, joinPath, parentOf, shell } from "@meridian/zones";

import { forEachInFlight } from "../in-flight.ts";

/**
 * Withholds the counters that have the share of a region which the backup lacks. A restore leaves
 * later znodes alone, so such a counter would get a sum that it never had.
 */
export async function withoutOutgrownCounters(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
): Promise<{ readonly nodes: readonly NodeRecord[]; readonly refused: RestoreResult["refused"] }> {
  const { names: regions } = meridian.regions;
  const shares = nodes.filter(({ path, data = "" }) => {
    return isPart("counter", { path, text: Buffer.from(data, "base64").toString() }, regions);
  });
  const saved = new Set(shares.map(({ path }) => path));
  const outgrown = new Set<string>();
  await forEachInFlight(new Set(shares.map(({ path }) => parentOf(path))), async (root) => {
    for (const path of regions.map((region) => joinPath(root, region))) {
      const share = saved.has(path) ? undefined : await meridian.get(path).catch(unlessMissing);
      // Only the SDK's marks tell a share from a plain znode with a region's name.
      if (share && parseCounter(Buffer.from(share.data).toString())?.marks.length)
        outgrown.add(root);
    }
  });
  const refused = [...outgrown].toSorted().map((path) => {
    const remedy = shell`run \`meridian delete -r ${path}\`, then restore again`;
    return { path, reason: `skipped: another region has added to the counter since: ${remedy}` };
  });
  const isLeft = (path: string): boolean => saved.has(path) && outgrown.has(parentOf(path));
  return { nodes: nodes.filter(({ path }) => !isLeft(path)), refused };
}
