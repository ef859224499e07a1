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
  replica: Pick<Replica, "tree" | "contact">,
  origin: string,
  { ages, zonesSeen }: IBookmark,
  nowMs: number,
): readonly SubtreeAge[] | undefined {
  const backends = ages.find((age) => age.origin === origin)?.backends;
  if (backends === undefined || zonesSeen <= 1 + replica.tree.zones().version) return backends;
  const tableMs = tableAgeMs(replica, origin, nowMs);
  if (tableMs === undefined) return backends;
  const rootAgeMs = backends.find(({ path }) => path === "/")?.ageMs ?? 0;
  const root = { path: "/", ageMs: Math.max(Math.min(tableMs, ageMaxMs), rootAgeMs) };
  return [root, ...backends.filter(({ path }) => path !== "/")];
}

/**
 * How old this cluster's zone table may be. Undefined if an origin's writes cannot overtake it,
 * because one of the two clusters stores the table, and sends it in order with its writes.
 */
export function tableAgeMs(
  { tree, contact }: Pick<Replica, "tree" | "contact">,
  origin: string,
  nowMs: number,
): number | undefined {
  const { cluster: keeper = globalCluster } = tree.ownership(zonesPath);
  if (keeper === origin || keeper === tree.cluster) return undefined;
  const { index = 0 } = tree.cursors().get(keeper) ?? {};
  return contact.freshness.ageMs(keeper, index, nowMs);
}
