import type { GroupMember } from "@meridian/replica";
import { sleep } from "@meridian/serving";
import { joinPath, storeMark } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

const retryMs = 1_000;

/**
 * Takes this node out of the member lists of the etcd stores that it has no door for. Clients that
 * follow such a list would reach another store, or nothing. Tries until `signal` aborts.
 */
export async function unlistClosedDoors(
  member: GroupMember,
  isServed: (root: string) => boolean,
  signal: AbortSignal,
  closed: readonly string[] = [],
): Promise<void> {
  const { others, place, clock } = member;
  const pathOf = (root: string): string => joinPath(joinPath(root, storeMark), place.node);
  const unlist = async (root: string): Promise<boolean> => {
    const path = pathOf(root);
    const { cluster = place.cluster } = member.tree.ownership(path);
    try {
      await others.execute(cluster, { delete: { path, version: -1 } });
      return true;
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      return error.code === "NO_NODE";
    }
  };
  const attempt = async (): Promise<boolean> => {
    const isCurrent =
      member.ready &&
      (await new Promise<boolean>((done) => member.barrier(clock.nowMs() + retryMs, done)));
    if (!isCurrent) return false;
    const listed = member.tree.stores.etcdRoots.filter((root) => member.tree.stat(pathOf(root)));
    const roots = [...new Set([...listed, ...closed])].filter((root) => !isServed(root));
    return (await Promise.all(roots.map(unlist))).every(Boolean);
  };
  // oxlint-disable-next-line no-await-in-loop -- retries until it succeeds
  while (!signal.aborted && !(await attempt())) await sleep(clock, retryMs);
}
