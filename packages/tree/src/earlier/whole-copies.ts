import {
  expandPrefix,
  globalCluster,
  isInGroup,
  isRuledAlike,
  mayHold,
  type Ownership,
  type Zone,
  zonesPath,
  type ZoneTable,
} from "@meridian/zones";
import type { Position } from "../change.ts";
import type { HoldingState } from "../groups/holding-switch.ts";
import { changedPrefixes } from "../zones/changed-prefixes.ts";

/** A cluster that applies a table without an epoch, as earlier releases do. */
interface CopyingState extends HoldingState {
  readonly cursors: ReadonlyMap<string, Position>;
  isGroup(cluster: string): boolean;
}

/**
 * Marks clusters that must be copied again because the zone table changed.
 *
 * Suppose a path moves from cluster A to cluster B. Changes by B may have arrived before the table
 * did, and were ignored because B did not own the path yet. So B needs a new snapshot, unless
 * `followsOn` holds. The global cluster needs no snapshot, because it sends the table in order with
 * its own changes, unless the zone's data has come to it from another home. Previously uncovered
 * paths need none either, because their changes were accepted from any origin.
 *
 * An eventual zone with a new policy is copied again as well. A value that lost under the old
 * policy may win under the new one, and other regions may still have it.
 */
export function forgetCursors(
  state: CopyingState,
  before: ZoneTable,
  goesOn: (zone: Zone) => boolean,
): void {
  const { regions } = state;
  // Before the handover, the changes of the global cluster were ignored like those of any other.
  const isHandedOver = before.ownership(zonesPath).cluster !== globalCluster;
  for (const prefix of changedPrefixes(before, state.zones)) {
    for (const path of expandPrefix(prefix, regions)) {
      const now = state.zones.ownership(path);
      const old = before.ownership(path);
      // A newly admitted region is missing the data that was withheld from it.
      const isAdmitted = !mayHold(old, state.region) && mayHold(now, state.region);
      const isUnchanged = before.isStructure(path) || isRuledAlike(old, now);
      if (!isAdmitted && (isUnchanged || goesOn(now.zone))) continue;
      if (!state.holding.has(path)) continue;
      for (const name of writersOf(state, now, isHandedOver)) state.copyAnew(name);
    }
  }
}

/** The clusters whose writes to a path may have arrived under another table. */
function writersOf(state: CopyingState, { cluster, zone }: Ownership, isHandedOver: boolean) {
  if (cluster === globalCluster && !isHandedOver && !isInGroup(zone)) return [];
  if (cluster !== undefined) return state.cursors.has(cluster) ? [cluster] : [];
  return [...state.cursors.keys()].filter((name) => isHandedOver || !state.isGroup(name));
}

/**
 * Marks the homes of zones that have been elsewhere between two tables. That happens when the table
 * arrives with a copy. The writes of the other home were ignored.
 */
export function copyReturned(state: CopyingState, before: ZoneTable): void {
  for (const { prefix, home, moved } of state.zones.zones) {
    if (moved === undefined || !state.holding.has(prefix)) continue;
    const old = before.ownership(prefix);
    if (old.cluster === home && old.zone.moved?.since !== moved.since) state.copyAnew(home);
  }
}
