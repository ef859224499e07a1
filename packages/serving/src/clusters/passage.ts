import { mayHold, type Tree } from "@meridian/tree";
import { regionTemplate } from "@meridian/zones";
import { addressFor, type TopologyNode } from "../topology.ts";

/** Number of nodes in each region that are tried for a detour. */
const viasPerRegion = 2;

const verdicts = new WeakMap<object, Map<string, boolean>>();

/**
 * Whether everything that a cluster stores may pass through a region. A detour does not read what
 * it carries, so one restricted zone closes it for the whole cluster.
 */
export function mayPass(tree: Tree, cluster: string, region: string): boolean {
  if (tree.cluster === "" || !(tree.isGroup(cluster) || tree.regions.includes(cluster)))
    return false;
  const known = verdicts.get(tree.zonesInForce) ?? new Map<string, boolean>();
  verdicts.set(tree.zonesInForce, known);
  const key = `${cluster} ${region} ${tree.regions.length}`;
  const verdict = known.get(key) ?? !withholds(tree, cluster, region);
  known.set(key, verdict);
  return verdict;
}

function withholds(tree: Tree, cluster: string, region: string): boolean {
  return tree.zonesInForce.some(({ prefix, residency, nextResidency }) => {
    if (residency === undefined && nextResidency === undefined) return false;
    return tree.regions.some((name) => {
      const ownership = tree.ownership(prefix.replace(regionTemplate, name));
      const { copiedBy = [], moving } = ownership.zone;
      const isStored = tree.isGroup(cluster)
        ? ownership.cluster === cluster || copiedBy.includes(cluster) || moving !== undefined
        : mayHold(ownership, cluster);
      return isStored && (nextResidency !== undefined || !mayHold(ownership, region));
    });
  });
}

/** The nodes in other regions than `from` through which a cluster may be reached. */
export function viasTo(
  cluster: string,
  from: string,
  nodes: readonly TopologyNode[],
  isPermitted: (region: string) => boolean,
): readonly { readonly node: string; readonly region: string; readonly address: string }[] {
  const counts = new Map<string, number>();
  return nodes.flatMap((it) => {
    const { node, region, role } = it;
    const count = counts.get(region) ?? 0;
    if (role === "witness" || role === "edge" || it.cluster === cluster) return [];
    if (region === from || count === viasPerRegion || !isPermitted(region)) return [];
    counts.set(region, count + 1);
    return [{ node, region, address: addressFor(it, from) }];
  });
}
