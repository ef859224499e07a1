import type { Manifest, Moment } from "@meridian/backup";
import { OperatorError } from "@meridian/input";
import { platformOf, type Tree } from "@meridian/tree";
import { isSentTo, shell } from "@meridian/zones";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import type { MirrorPosition } from "../node/other-clusters.ts";
import { isFurtherGroup } from "../node/tier-options.ts";

/** What the operator has chosen. */
interface Chosen {
  readonly manifest: Manifest;
  readonly asked: Moment;
  readonly without: readonly string[];
}

/**
 * The refusal of flags that have started a cluster before. They may have been left in a unit, and
 * would then roll the cluster back after a later loss. `next` is an incarnation that is unused.
 */
export function spentRestore(cluster: string, fact: string, next: number): OperatorError {
  const message =
    `${fact}, and --restore counts only once. If other members of ${cluster} have their data, ` +
    "remove --restore. To restore again, and lose all writes after the backup, check its other " +
    shell`flags and give every node --incarnation ${next}`;
  return new OperatorError("INCOMPLETE", message);
}

/** The index of a cluster up to which a backup has every change. */
export function savedIndexOf({ savedIndexes, indexes }: Manifest, cluster: string): number {
  return savedIndexes?.[cluster] ?? indexes?.[cluster] ?? 0;
}

/**
 * Rejects a backup that is older than a running region's mirror, which the restore would overwrite.
 * @throws {OperatorError} INCOMPLETE unless the operator has named the moment, or those regions.
 */
export function checkMirrors(
  config: NodeConfig,
  tree: Tree,
  mirrors: readonly MirrorPosition[],
  { manifest, asked, without }: Chosen,
): void {
  if (asked !== Infinity) return;
  const cluster = clusterOf(config);
  // A region follows every group, even if it stores none of its zones, and so may the global tier.
  const own = tree.holding.zones.zones.filter(({ home }) => home === cluster);
  const hasData = (region: string): boolean =>
    Object.hasOwn(config.regions, region) &&
    (!isFurtherGroup(config) || own.some((zone) => isSentTo(zone, region)));
  const later = mirrors.filter(
    ({ region, platform, incarnation, index }) =>
      [platform, ""].includes(platformOf(tree)) &&
      (incarnation || 1) >= (manifest.incarnations?.[cluster] || 1) &&
      index > savedIndexOf(manifest, cluster) &&
      hasData(region) &&
      !without.includes(region),
  );
  const regions = [...new Set(later.map(({ region }) => region))];
  const [best] = regions;
  if (best === undefined) return;
  const flags = regions.map((region) => shell`--without ${region}`).join(" ");
  const message =
    `the mirror of ${cluster} in ${best} is newer than ${manifest.id}, and would lose its later ` +
    shell`writes. Restore from \`meridian backup create --region ${best} --to DIRECTORY\`, ` +
    `or add ${flags} to give them up`;
  throw new OperatorError("INCOMPLETE", message);
}
