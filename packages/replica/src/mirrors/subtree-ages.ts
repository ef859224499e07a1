import { ageMaxMs } from "@meridian/serving";
import { globalCluster, zonesPath } from "@meridian/tree";
import type { IBackendAge, IBookmark } from "@meridian/wire";
import type { Replica } from "../replica.ts";

type SubtreeAge = Pick<IBackendAge, "path" | "ageMs">;

/**
 * The subtrees of an origin whose mirror may be older than a bookmark, and by how much.
 * Undefined if the bookmark has no ages.
 *
 * These are the origin's backends, and all of its zones while it has a newer zone table than this
 * cluster. A zone may then have another home, whose writes the origin does not send. So the mirror
 * is only as fresh as this cluster's table.
 */
export function subtreeAges(
  { tree, contact }: Pick<Replica, "tree" | "contact">,
  origin: string,
  { ages, zonesSeen }: IBookmark,
  nowMs: number,
): readonly SubtreeAge[] | undefined {
  const backends = ages.find((age) => age.origin === origin)?.backends;
  if (backends === undefined || zonesSeen <= 1 + tree.zones().version) return backends;
  const { cluster: keeper = globalCluster } = tree.ownership(zonesPath);
  // The cluster that stores the table sends it in order with its writes.
  if (keeper === origin || keeper === tree.cluster) return backends;
  const { index = 0 } = tree.cursors().get(keeper) ?? {};
  const tableAgeMs = Math.min(contact.freshness.ageMs(keeper, index, nowMs), ageMaxMs);
  const rootAgeMs = backends.find(({ path }) => path === "/")?.ageMs ?? 0;
  const root = { path: "/", ageMs: Math.max(tableAgeMs, rootAgeMs) };
  return [root, ...backends.filter(({ path }) => path !== "/")];
}
