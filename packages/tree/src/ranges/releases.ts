import type { ZoneTable } from "@meridian/zones";
import type { Position } from "../change.ts";
import type { State } from "../state.ts";
import { digestZone } from "../zones/zone-digest.ts";
import { differencesFromRelease, stores } from "./acquire.ts";

/**
 * Returns the releases that a table's handovers name, and before which this tree lacks changes.
 * `isReached` rules out those whose positions suffice, which saves comparing their data.
 */
export function missingReleases(
  state: State,
  table: ZoneTable,
  isReached: (release: Position) => boolean,
): readonly Position[] {
  const { epoch, ranges } = table.placements;
  const { cluster, nodes, sessions, fixed, zones } = state;
  return ranges.flatMap((placement) => {
    const { prefix, acquired, released = [], roots } = placement;
    if (acquired !== epoch || !stores(state.holding, prefix)) return [];
    if (table.ownership(prefix).zone.moved?.isLost === true && roots === undefined) return [];
    const { cluster: owner } = zones.ownership(prefix);
    const open = released.filter((it) => (owner ?? it.cluster) === it.cluster && !isReached(it));
    if (open.length === 0) return [];
    const next = { cluster, nodes, sessions, fixed, zones: table };
    const isThere =
      roots === undefined
        ? digestZone(next, prefix).digest === table.ownership(prefix).zone.moved?.digest
        : differencesFromRelease(next, placement, (path) => fixed.has(path)).length === 0 &&
          roots.every(({ path }) => nodes.get(path) !== undefined);
    return isThere ? [] : open;
  });
}
