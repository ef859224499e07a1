import { addressFor } from "@meridian/serving";
import type { Channel } from "@meridian/transport";
import { globalCluster } from "@meridian/tree";
import type { IStatusResponse } from "@meridian/wire";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";

/** Returns a connection to `host:port`. The caller must not close it. */
export type Connect = (address: string) => Pick<Channel, "status">;

/** How far a region has mirrored a cluster. */
export interface MirrorPosition {
  readonly region: string;
  /** The member that reported the position. */
  readonly node: string;
  readonly incarnation: number;
  readonly index: number;
  /** The region's platform id, or "" if it has none. */
  readonly platform: string;
}

const deadlineMs = 1_000;

/** Returns the status of every responding member of the other clusters, by cluster. */
export async function statusOfOtherClusters(
  config: NodeConfig,
  connect: Connect,
): Promise<ReadonlyMap<string, readonly IStatusResponse[]>> {
  const clusters = Object.entries({ ...config.regions, [globalCluster]: config.global }).filter(
    ([name, members]) => name !== clusterOf(config) && members.length > 0,
  );
  const answers = clusters.map(async ([name, members]) => {
    const asked = members.map((member) => {
      return connect(addressFor(member, config.region)).status({ deadlineMs });
    });
    const settled = await Promise.allSettled(asked);
    return [name, settled.flatMap((each) => ("value" in each ? [each.value] : []))] as const;
  });
  return new Map(await Promise.all(answers));
}

/** Finds the most advanced mirror of this node's cluster among the regions that respond. */
export async function furthestMirror(
  config: NodeConfig,
  connect: Connect,
): Promise<MirrorPosition | undefined> {
  return mirrorsIn(await statusOfOtherClusters({ ...config, global: [] }, connect), config)[0];
}

/** Returns the mirrors of this node's cluster in the given responses, the most advanced first. */
export function mirrorsIn(
  others: ReadonlyMap<string, readonly IStatusResponse[]>,
  config: NodeConfig,
): readonly MirrorPosition[] {
  const positions = [...others].flatMap(([region, statuses]) => {
    return statuses.flatMap(({ node, mirrors, platform }) => {
      const own = mirrors.filter(({ origin }) => origin === clusterOf(config));
      return own.map(({ incarnation, index }) => ({ region, node, incarnation, index, platform }));
    });
  });
  return positions.toSorted((a, b) => b.incarnation - a.incarnation || b.index - a.index);
}
