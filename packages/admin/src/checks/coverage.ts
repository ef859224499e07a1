import type { TopologySnapshot } from "@meridian/client";
import { Directory, ownerOf } from "@meridian/client/rules";
import { groupsPath, isWithin, shell, systemPath } from "@meridian/tree";

/** Whether the checks write to a cluster, and read their writes back. */
export interface ClusterCoverage {
  readonly cluster: string;
  /** "skipped" if the checks do not try, and "failing" if they cannot succeed at present. */
  readonly state: "checked" | "failing" | "skipped";
  /** Why it is not checked; otherwise "". */
  readonly reason: string;
  /** Number of strict reads that were compared with an acknowledged write. */
  readonly strictReads: number;
}

/** What a consistency score covers. */
export interface Coverage {
  readonly clusters: readonly ClusterCoverage[];
  /** The regions from which the checks read. */
  readonly readFrom: readonly string[];
  /** What is not checked, with each reason once. */
  readonly gaps: readonly { readonly what: string; readonly reason: string }[];
}

type Zones = TopologySnapshot["zones"];

/** The zones that an operator gives to the checks. Below /meridian, they could not move. */
const regionsPath = "/meridian-checks";

/** Why the checks skip a cluster. */
export const skipped: Readonly<Record<"group" | "region" | "unchosen", string>> = {
  group: "no zone is in a group",
  region:
    "the checks need a zone of their own there: " +
    shell`run \`meridian zone put ${regionsPath}/{region} --home {region}\``,
  unchosen: "another cluster was chosen",
};

/**
 * The folder in which the checks may write to a cluster, or undefined if it owns none. A region
 * owns only zones of programs, unless an operator has made one for the checks.
 */
export function folderIn(cluster: string, isGroup: boolean, zones: Zones): string | undefined {
  const own = isGroup ? `${groupsPath}/${cluster}/checks` : `${regionsPath}/${cluster}`;
  return [`${systemPath}/checks`, own].find((folder) => isFolderOf(cluster, folder, zones));
}

/** Whether a cluster owns a folder of the checks, which outside /meridian must be a zone. */
export function isFolderOf(cluster: string, folder: string, zones: Zones): boolean {
  const directory = new Directory({ zones }, "", () => 0);
  const policy = directory.zones.policyOf(folder);
  const isReserved = isWithin(folder, systemPath) || policy.prefix === folder;
  return isReserved && ownerOf(policy, directory) === cluster;
}

/** Lists the clusters and the kinds of reads that are not checked. */
export function gapsOf(clusters: readonly ClusterCoverage[], zones: Zones = []): Coverage["gaps"] {
  const reasons = new Set(clusters.flatMap(({ reason }) => reason || []));
  const gaps = [...reasons].map((reason) => {
    const names = clusters.flatMap((it) => (it.reason === reason ? it.cluster : []));
    return { what: `writes to ${names.join(", ")}`, reason };
  });
  const local = zones.filter((it) => it.strictReads === "local").map(({ prefix }) => prefix);
  if (local.length === 0) return gaps;
  const what = `local strict reads of ${local.join(", ")}`;
  return [...gaps, { what, reason: "the checks do not write to zones of programs" }];
}
