import type { Draft } from "../nodes/draft.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import { fenceOf, tokenAt } from "./home-move.ts";
import type { ZoneTable } from "./zone-table.ts";

/** A cluster with another zone table than before. */
interface Owner {
  readonly cluster: string;
  readonly incarnation: number;
  readonly nodes: NodeStore;
  readonly zones: ZoneTable;
}

/**
 * Keeps the fencing tokens of ephemeral nodes where they would change with the zone table: what the
 * zone adds to indexes is for nodes that are made from now on. The `czxid` of a node that came here
 * with its zone is an index of the old home.
 */
export function keepTokens(owner: Owner, before: ZoneTable, draft: Draft): void {
  const { cluster, nodes, zones } = owner;
  if (!zones.isFenced && !zones.hasMoved && !before.isFenced) return;
  const ephemerals = nodes.ephemerals().sort((a, b) => (a.path < b.path ? -1 : 1));
  for (const node of ephemerals) {
    const { path, czxid, fencingToken } = node;
    const [old, now] = [before.ownership(path), zones.ownership(path)];
    if (now.cluster !== cluster || fencingToken !== undefined) continue;
    const { moved } = now.zone;
    const isOurs = old.cluster === cluster;
    if (isOurs ? fenceOf(old.zone) === fenceOf(now.zone) : moved === undefined) continue;
    const fence = isOurs ? fenceOf(old.zone) : (moved?.fenceBefore ?? 0);
    const { incarnation } = isOurs ? owner : (moved ?? owner);
    draft.keepToken(node, tokenAt({ incarnation, index: czxid }, fence));
  }
}
