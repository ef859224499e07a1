import type { ZoneTable } from "@meridian/zones";
import { removeBelow, type ResidentState } from "../zones/eviction.ts";
import { Holding } from "./holding.ts";

/** A cluster, or a copy of one, whose zone table has just changed. */
export interface HoldingState extends ResidentState {
  readonly edgeRegion: string | undefined;
  readonly handovers: { readonly dropped: Map<string, number> };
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
  for (const root of new Set([...fixed, ...zones.roots(regions)])) {
    if (isAway(root)) {
      if (before.has(root)) state.handovers.dropped.set(root, state.appliedIndex);
      // A later member of the group may be outside the residency, and would be sent the log.
      if (before.has(root) && now.bars(root)) state.residueIndex = state.appliedIndex;
      if (before.has(root) || !fixed.has(root)) removeBelow({ nodes, fixed }, root, isAway);
    } else if (copiesWhole && !before.has(root)) {
      const { cluster } = now.zones.ownership(root);
      for (const origin of cluster === undefined ? regions : [cluster]) state.copyAnew(origin);
    }
  }
}
