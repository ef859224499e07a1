import type { ZoneTable } from "@meridian/zones";
import type { Znode } from "../nodes/znode.ts";
import type { State } from "../state.ts";
import { isHandedOver, isImplied, nodesAt, unmoved } from "../zones/zone-fit.ts";
import { changedPrefixes } from "../zones/changed-prefixes.ts";

/** Number of names that stand for a template. Stored logs were applied with this bound. */
const namesMax = 100_000;

/**
 * Refuses a table, as it is applied, that would strand a write which came after `zoneFit`. Logs of
 * earlier releases must apply as they did, so this is only for tables with groups.
 */
export function faultOfStranded(state: State, table: ZoneTable): string | undefined {
  if (!table.usesGroups) return undefined;
  const implied = new Set([...state.fixed, ...table.roots(state.regions)]);
  const fits = (node: Znode): boolean => {
    const { cluster: old } = state.zones.ownership(node.path);
    const { cluster, zone } = table.ownership(node.path);
    const isKept = old === cluster || (zone.moved !== undefined && zone.moved.from === old);
    const isData = !isImplied(node, implied) && !isHandedOver(node, cluster);
    if ((old ?? state.cluster) === state.cluster && !isKept && isData) return false;
    const isLeft = state.owns(node.path) && ![cluster, zone.moved?.from].includes(state.cluster);
    return !isLeft || (node.children?.visit(undefined, fits) ?? true);
  };
  const [stranded] = changedPrefixes(state.zones, table)
    .flatMap((prefix) => nodesAt(state, prefix, namesMax))
    .flatMap((node) => (fits(node) ? [] : node.path))
    .sort();
  return stranded && `${stranded}: ${unmoved}`;
}
