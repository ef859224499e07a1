import { utf8Bytes } from "@meridian/merge";
import { compactionMark, joinPath, revisionMax } from "@meridian/tree";
import { Consistency, MeridianError } from "@meridian/wire";
import type { PlatformContext } from "./platform-context.ts";
import { silentMs } from "./regions-asked.ts";
import { lostRevisions } from "./store-moves.ts";

/** Covers the revisions that a cluster issues until it learns of its removal. */
const margin = 2 ** 20;

/**
 * Prepares the homes of the etcd stores that stayed behind in a cluster for its removal. They will
 * count in their own logs, so their revisions leap above that cluster's. The stores are compacted,
 * so that no old revision gets a new meaning.
 * @throws {MeridianError} if such a home does not respond.
 */
export async function handOverStores(context: PlatformContext, cluster: string): Promise<void> {
  const { member, others } = context;
  const roots = rootsIn(context, cluster);
  if (roots.length === 0) return;
  const last = await raise(context, cluster, 0).catch((error: unknown) => {
    if (!(error instanceof MeridianError)) throw error;
    // The cluster may itself have leapt at each earlier removal.
    const removed = member.tree.regionList.filter(({ state }) => state === "removed");
    return lostRevisions * 2 ** removed.length;
  });
  for (const root of roots) {
    const { cluster: home = "" } = member.tree.ownership(root);
    await raise(context, home, Math.min(last + margin, revisionMax));
    const path = joinPath(root, compactionMark);
    const read = { exists: { path }, consistency: Consistency.STRICT };
    const { response } = await others.execute(home, read);
    const mark = { path, data: utf8Bytes(String(response?.index)) };
    const isNew = response?.exists?.stat === undefined;
    await others.execute(home, isNew ? { create: mark } : { set: { ...mark, version: -1 } });
  }
}

/** What `handOverStores` would do to each store. Only a forced removal accepts that. */
export function storeObstacles(context: PlatformContext, cluster: string): readonly string[] {
  return rootsIn(context, cluster).map(
    (root) =>
      `${cluster} serves the etcd store ${root}, whose leases would end and whose keys may get ` +
      "lower revisions: stop its programs, then force the removal",
  );
}

function rootsIn({ tables }: PlatformContext, cluster: string): readonly string[] {
  return tables.zones.flatMap(({ stores = {} }) => {
    return Object.keys(stores).filter((root) => stores[root] === cluster);
  });
}

/** Raises a cluster's revisions above a number, and returns its current one. */
async function raise(
  { others, clock }: PlatformContext,
  cluster: string,
  above: number,
): Promise<number> {
  const options = { deadlineAtMs: clock.nowMs() + silentMs, isRepeatable: true };
  const { revision } = await others.call(
    cluster,
    (to, at) => to.channel.raiseRevisions({ above }, at),
    options,
  );
  return revision;
}
