import type { OwnerNodeOptions } from "@meridian/doors";
import type { GroupMember } from "@meridian/replica";
import { addressFor } from "@meridian/serving";
import type { Channel } from "@meridian/transport";

import type { NodeConfig } from "../config/node-config.ts";
import type { Log } from "../observability/log.ts";

/** The local member and the connections through which a door reaches other clusters. */
export interface DoorWays {
  readonly member: GroupMember;
  /** Returns the shared connection to an address. */
  readonly channelTo: (address: string) => Channel;
}

/**
 * Routes a door to other clusters: the owner of its root, if remote, and the owners of subtrees.
 * Calls rotate through the members, so a reconnecting client gets past a failed one.
 */
export function waysOf(
  root: string,
  { region, global, regions }: Pick<NodeConfig, "region" | "global" | "regions">,
  { member, channelTo }: DoorWays,
  log: Log,
): Pick<OwnerNodeOptions, "owner" | "memberOf"> {
  let calls = 0;
  let isTold = false;
  const memberOf = (cluster: string): Channel | undefined => {
    const members = cluster === "global" ? global : (regions[cluster] ?? []);
    const serving = members.filter(({ role }) => role !== "witness");
    const next = serving[calls % Math.max(1, serving.length)];
    calls += 1;
    return next && channelTo(addressFor(next, region));
  };
  const owner = (): Channel | undefined => {
    const { tree, place } = member;
    const { cluster } = tree.ownership(root);
    // Serve locally if zones are not known yet, or if this cluster or every region owns the root.
    if (tree.cluster === "" || cluster === undefined || cluster === place.cluster) return undefined;
    const channel = memberOf(cluster);
    if (channel !== undefined && !isTold) void tellCost(channel, { root, cluster }, log);
    isTold ||= channel !== undefined;
    return channel;
  };
  return { owner, memberOf };
}

/** Warns that another cluster owns a door's root, and logs the round-trip time to it. */
async function tellCost(channel: Channel, fields: object, log: Log): Promise<void> {
  const message = "the root of a door belongs to another cluster: each operation travels there";
  try {
    // The first call also connects.
    await channel.status();
    const sinceMs = performance.now();
    await channel.status();
    log.warn({ ...fields, roundTripMs: Math.ceil(performance.now() - sinceMs) }, message);
  } catch (error) {
    log.warn({ ...fields, error: String(error) }, message);
  }
}
