import type { Caller } from "@meridian/transport";
import { platformOf, type Tree } from "@meridian/tree";
import {
  type Encodable,
  type IQuotasResponse,
  type IStatusResponse,
  type ITopologyResponse,
  Tier,
} from "@meridian/wire";
import { type Clock, inTurn } from "./clock.ts";
import type { TopologyNode } from "./topology.ts";
import { refuseVerb } from "./access/visibility.ts";

/** Delay of a process's event loop over the last minute or two, in microseconds. */
export interface LoopDelay {
  /** The 99th percentile. */
  readonly p99Us: number;
  /** The maximum. */
  readonly maxUs: number;
}

/** Event loop delay for a status report; zeros if it is not measured. */
export function loopFields(
  delay: LoopDelay | undefined,
): Pick<IStatusResponse, "loopDelayP99Us" | "loopDelayMaxUs"> {
  return { loopDelayP99Us: delay?.p99Us ?? 0, loopDelayMaxUs: delay?.maxUs ?? 0 };
}

/** Number of changed znodes hashed per step. A step takes a fraction of a millisecond. */
const hashedPerStep = 1_024;
/** Maximum number of steps before a digest is computed, regardless of concurrent changes. */
const hashStepsMax = 32;

/** Prepares the digest of a tree in steps, so that a status report does not block other work. */
export async function prepareDigest(tree: Tree, clock: Clock): Promise<void> {
  for (let step = 0; step < hashStepsMax && tree.prepareDigest(hashedPerStep); step += 1) {
    await new Promise<void>((resolve) => inTurn(clock, resolve));
  }
}

/** The protobuf tier of each role. */
export const tiers: Readonly<Record<TopologyNode["role"], Tier>> = {
  "global-voter": Tier.GLOBAL,
  witness: Tier.GLOBAL,
  "regional-voter": Tier.REGIONAL,
  "regional-observer": Tier.REGIONAL,
  edge: Tier.EDGE,
};

/** The age of a cluster's data. An unknown age is sent as a very large value. */
export function ageOf(member: { ageMs(cluster: string): number }, cluster: string): number {
  return Math.min(Math.ceil(member.ageMs(cluster)), 2 ** 40);
}

/** The status of a tree's mirrors, with their ages as returned by `ageMs`. */
export function mirrorsOf(
  member: { ageMs(cluster: string): number },
  tree: Tree,
): NonNullable<Encodable<IStatusResponse>["mirrors"]> {
  const { all: copies } = tree.copies;
  const first = [...copies.keys()].filter((cluster) => !tree.cursors().has(cluster));
  const isFollowed = (cluster: string) => !tree.isRemoved(cluster) && tree.holding.follows(cluster);
  const followed = [
    ...[...tree.cursors().values()].filter(({ cluster }) => isFollowed(cluster)),
    ...first.filter(isFollowed).map((cluster) => ({ cluster, incarnation: 0, index: 0 })),
  ];
  return followed.map(({ cluster, incarnation, index }) => {
    const ageMs = ageOf(member, cluster);
    const mirror = { origin: cluster, incarnation, index, stalenessMs: ageMs };
    const copy = copies.get(cluster);
    const lacks = tree.ranges.lacks.all.filter(({ origin }) => origin === cluster);
    const isTorn =
      (copy?.torn.length ?? 0) > 0 ||
      lacks.some(({ prefix }) => tree.ranges.lacks.at(prefix, false));
    const unreadable = first.includes(cluster) || isTorn;
    const copiedNodes = lacks.reduce((sum, { nodes }) => sum + nodes, copy?.nodes ?? 0);
    const copying = (copy ?? lacks[0]) && { copying: true, copiedNodes, unreadable };
    return { ...mirror, connected: ageMs < 5_000, ...copying };
  });
}

/** The age of a node's data of its own cluster, for a status report. 0 means "not reported". */
export function ownAgeMs(node: {
  readonly place: { readonly cluster: string };
  ageMs(cluster: string): number;
}): number {
  return Math.min(Math.max(1, Math.ceil(node.ageMs(node.place.cluster))), 2 ** 40);
}

/** The nodes and zones that a client needs for routing. */
export function topologyResponse(
  nodes: readonly TopologyNode[],
  tree: Tree,
): Encodable<ITopologyResponse> {
  const { zones, version } = tree.zones();
  return {
    nodes: nodes.map((node) => ({ ...node, tier: tiers[node.role] })),
    zones: zones.map((zone) => ({
      ...zone,
      replicate: typeof zone.replicate === "string" ? [zone.replicate] : zone.replicate,
      acks: String(zone.acks ?? ""),
      acksShort: zone.acksShort ?? "",
    })),
    zonesVersion: version,
    regions: tree.regions,
    platform: platformOf(tree),
  };
}

/**
 * A tree's quotas on the paths that a caller may read, each with the cluster that owns the path.
 */
export function quotasResponse(
  tree: Tree,
  { identities = [] }: Pick<Caller, "identities">,
): Encodable<IQuotasResponse> {
  const { guard } = tree.stores;
  const known = tree.quotas().filter(({ path }) => !refuseVerb(tree, identities, "read", path));
  const quotas = known.map(({ isCounting, ...quota }) => {
    const { cluster: owner } = tree.ownership(quota.path);
    const usage = { ...quota, counting: isCounting, owner };
    // The table shows the bounds to every caller, but the usage would show a closed root's keys.
    const isKey = guard !== undefined && !guard.closedRoots.includes(quota.path);
    if (isKey && guard.refuse(identities, "read", quota.path) !== undefined)
      return { ...usage, nodes: 0, bytes: 0, lacksData: true };
    return { ...usage, lacksData: !tree.holding.has(quota.path) };
  });
  return { quotas, cluster: tree.cluster };
}
