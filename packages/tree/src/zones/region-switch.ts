import type { Draft } from "../nodes/draft.ts";
import { parseRegions, type RegionEntry, regionsPath, stateIn } from "./region-list.ts";
import { fixRoots, type ZonedState } from "./zone-switch.ts";

/** The part of a cluster's state that depends on the list of regions, and the list itself. */
interface ListedState extends ZonedState {
  regionList: readonly RegionEntry[];
}

/**
 * Activates a newly written region list. The roots that templates created for a removed region are
 * deleted. Its cursor stays, because watchers and causal tokens still refer to positions in its
 * history.
 *
 * Suppose region C is lost when A has its writes up to 100 and B has them up to 90. Regions forward
 * only their own writes, so B would never receive the last ten. B therefore requests a new snapshot
 * from A.
 */
export function switchRegions(state: ListedState, draft: Draft): void {
  const { regionList: before, fixed: roots } = state;
  state.regionList = parseRegions(state.nodes.get(regionsPath)?.data);
  if (state.founding === undefined) return;
  const removed = state.regionList.filter(({ region }) => {
    return state.isRemoved(region) && stateIn(before, region) !== "removed";
  });
  if (removed.length === 0) return;
  fixRoots(state);
  for (const path of [...roots].reverse()) {
    const node = state.fixed.has(path) ? undefined : state.nodes.get(path);
    if (node?.numChildren === 0 && node.dataLength === 0) draft.delete(node, node.deletion(0));
  }
  if (!removed.some(({ isLost }) => isLost)) return;
  for (const name of state.cursors.keys()) if (!state.isGroup(name)) state.copyAnew(name);
}
