import type { PlatformView } from "@meridian/doors";
import type { GroupMember } from "@meridian/replica";
import type { OtherClusters } from "@meridian/serving";
import { Watchdog } from "@meridian/transport";
import { globalCluster } from "@meridian/tree";

import type { Log } from "../observability/log.ts";

/** Returns a door's view of the platform. */
export function platformOf(
  root: string,
  member: GroupMember,
  log: Log,
  ways: Pick<PlatformView, "connectionTo" | "isMirrored">,
): PlatformView {
  const { cluster: own, region } = member.place;
  const ownerOf = (path: string): string | undefined => {
    // Until the zone table is known, the node serves requests from its own cluster.
    return member.tree.cluster === "" ? own : member.tree.ownership(path).cluster;
  };
  const { view } = member.others;
  const self = view.contactOf({ ...member.place, role: "", address: "" });
  let isTold = false;
  const call: OtherClusters["call"] = (cluster, attempt, options) => {
    const told: typeof attempt = (to, bounds) => {
      if (!isTold && cluster === ownerOf(root)) {
        isTold = true;
        log.warn({ root, cluster, roundTripMs: Math.ceil(to.roundTripMs ?? 0) }, forwarded);
      }
      return attempt(to, bounds);
    };
    return member.others.call(cluster, told, options);
  };
  return {
    ...ways,
    cluster: own,
    get clusters() {
      return [...new Set([own, globalCluster, ...member.topology.map(({ cluster }) => cluster)])];
    },
    region,
    zones: () => member.tree.zonesInForce,
    ownerOf,
    isGroup: (cluster) => member.tree.isGroup(cluster),
    table: () => member.tree.holding.zones,
    has: (path) => member.tree.stat(path) !== undefined,
    dataOf: (path) => member.tree.get(path)?.data,
    hasNeighbours: () => member.tree.stores.served.size > 1,
    hasQuota: (path) => member.tree.quotas().some((quota) => quota.path === path),
    arrivalOf: (path) => member.tree.handovers.arrivalOf(path),
    numberingOf: (origin, incarnation) =>
      member.tree.authorities.numberings.of(origin, incarnation),
    attend: (options) => new Watchdog(view, self, { ...options, isIdle: () => true }),
    others: { call, membersOf: (cluster) => member.others.membersOf(cluster) },
  };
}

const forwarded = "another cluster owns the root of this door: its writes are forwarded";
