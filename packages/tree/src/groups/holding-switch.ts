import type { ZoneTable } from "@meridian/zones";
import type { Handovers } from "../history/handovers.ts";
import { removeBelow, type ResidentState } from "../zones/eviction.ts";
import { Holding } from "./holding.ts";
import { beginDrop, type DroppingState } from "./leftovers.ts";

/** A cluster, or a copy of one, whose zone table has just changed. */
export interface HoldingState extends ResidentState, DroppingState {
  readonly edgeRegion: string | undefined;
  readonly handovers: Pick<Handovers, "noteDrop" | "noteReturn">;
  copyAnew(cluster: string): void;
}

/**
 * Drops the zones that a cluster has ceased to store. No transaction reports the dropped nodes,
 * which still exist at their home. With `copiesWhole`, it requests snapshots for those it gains.
 */
export function switchHolding(state: HoldingState, zones: ZoneTable, copiesWhole: boolean): void {
  const { holding: now, regions, nodes } = state;
  // The mirror into which a backup is read belongs to no cluster, and keeps every zone.
  if (now.cluster === "") return;
  const before = new Holding(zones, now);
  if (!now.isSelective && !before.isSelective) return;
  const fixed = new Set(now.zones.roots(regions));
  const isAway = (path: string): boolean => !now.has(path);
  const drop = (root: string): void => {
    if (!beginDrop(state, root)) removeBelow({ nodes, fixed }, root, isAway);
  };
  for (const root of new Set([...fixed, ...zones.roots(regions)])) {
    if (isAway(root)) {
      if (before.has(root)) noteDrop(state, zones, root);
      if (before.has(root) || !fixed.has(root)) drop(root);
    } else if (!before.has(root)) {
      state.handovers.noteReturn(root, zones);
      if (!copiesWhole) continue;
      const { cluster } = now.zones.ownership(root);
      for (const origin of cluster === undefined ? regions : [cluster]) state.copyAnew(origin);
    }
  }
}

function noteDrop(state: HoldingState, before: ZoneTable, root: string): void {
  const { holding, appliedIndex } = state;
  // A later member of the group may be outside the residency, and would be sent the log.
  if (holding.bars(root)) state.residueIndex = appliedIndex;
  if (holding.bars(root)) state.versions.evict([root]);
  // A new residency purges the history.
  const isWhole =
    before.ownership(root).cluster === holding.cluster &&
    String(before.ownership(root).residency) === String(holding.zones.ownership(root).residency);
  const release = isWhole ? holding.zones.placementAt(root) : undefined;
  state.handovers.noteDrop(root, appliedIndex, release);
}
