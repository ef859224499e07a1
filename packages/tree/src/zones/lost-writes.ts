import type { Moved, ZoneTable } from "@meridian/zones";
import type { NodeStore } from "../nodes/node-store.ts";
import { guardedBy, type Journal, type Loss, lossId } from "./journal.ts";

/** A cluster's data, and the journal for the values that it loses. */
export interface LosingState {
  readonly cluster: string;
  readonly nodes: NodeStore;
  readonly journal: Journal;
  readonly zones: ZoneTable;
}

/**
 * Journals the writes that this cluster made in a zone after it was declared lost and another home
 * took over. The new home never received these writes, and its data is about to replace them.
 * Deletions are not journaled, because they leave no value.
 */
export function keepLostWrites(state: LosingState, before: ZoneTable, timeMs: number): void {
  const { cluster, zones, nodes, journal } = state;
  const lost = new Map<string, Moved>();
  for (const { prefix, moved } of zones.zones) {
    if (moved?.isLost === true && moved.from === cluster) lost.set(prefix, moved);
  }
  if (lost.size === 0) return;
  for (const node of nodes.values()) {
    const { path, mzxid } = node;
    const { zone } = zones.ownership(path);
    const moved = lost.get(zone.prefix);
    if (moved === undefined || mzxid <= moved.index) continue;
    if (before.ownership(path).cluster !== cluster) continue;
    const loss: Loss = {
      id: lossId(path, cluster, mzxid),
      path,
      data: node.data,
      ...guardedBy(node.acl),
      stamp: { ms: node.mtimeMs, counter: 0, region: cluster },
      reason: "home was lost",
      lostTo: { ms: timeMs, counter: 0, region: zone.home },
    };
    journal.add(loss);
  }
}
