import { visitBelow } from "../nodes/subtree-walk.ts";
import { unfitData } from "@meridian/merge";
import { isWithin } from "../nodes/path.ts";
import type { Znode } from "../nodes/znode.ts";
import type { State } from "../state.ts";
import { changedPrefixes } from "./zone-switch.ts";
import { tablesPath } from "./growth.ts";
import { expandPrefix, globalCluster, type ZoneTable } from "./zone-table.ts";

/** A node that conflicts with a proposed zone table. */
export interface ZoneViolation {
  readonly path: string;
  readonly reason: string;
}

const violationsMax = 10;
/** Maximum number of nodes scanned, which takes about a tenth of a second. */
const nodesMax = 100_000;

const unmoved =
  "existing data would not move: move the zone instead, or create it before writing data";

/**
 * Finds this cluster's nodes that conflict with a proposed zone table: their owner would change
 * without a move, or their value is invalid under the new policy. Returns at most ten, from the
 * first 100,000 nodes.
 */
export function zoneViolations(state: State, table: ZoneTable): readonly ZoneViolation[] {
  const { nodes, regions } = state;
  // Nodes that either table requires have no owner of their own.
  const implied = new Set([...state.fixed, ...table.roots(regions)]);
  const changed = changedPrefixes(state.zones, table)
    .flatMap((prefix) => expandPrefix(prefix, regions))
    .sort();
  const violations: ZoneViolation[] = [];
  let left = nodesMax;
  const visit = (node: Znode): boolean => {
    const reason = reasonOf(state, table, node, implied);
    if (reason !== undefined) violations.push({ path: node.path, reason });
    left -= 1;
    return violations.length < violationsMax && left > 0;
  };
  // A zone nested in another changed zone is visited with the outer zone.
  const outer = changed.filter(
    (path, at) => !changed.slice(0, at).some((up) => isWithin(path, up)),
  );
  for (const path of outer) {
    const node = nodes.get(path);
    if (node !== undefined && !(visit(node) && visitBelow(node, visit))) break;
  }
  return violations;
}

/**
 * Refuses a table, as it is applied, that would strand a write which came after `zoneViolations`.
 * Logs of earlier releases must apply as they did, so this is only for tables with groups.
 */
export function faultOfStranded(state: State, table: ZoneTable): string | undefined {
  if (!table.usesGroups) return undefined;
  const implied = new Set([...state.fixed, ...table.roots(state.regions)]);
  const fits = (node: Znode | undefined): boolean => {
    if (node === undefined) return true;
    if (reasonOf(state, table, node, implied) === unmoved) return false;
    const { cluster, zone } = table.ownership(node.path);
    const isLeft = state.owns(node.path) && ![cluster, zone.moved?.from].includes(state.cluster);
    return !isLeft || (node.children?.visit(undefined, fits) ?? true);
  };
  const stranded = changedPrefixes(state.zones, table)
    .flatMap((prefix) => expandPrefix(prefix, state.regions))
    .find((path) => !fits(state.nodes.get(path)));
  return stranded && `${stranded}: ${unmoved}`;
}

function reasonOf(
  { zones, cluster }: State,
  table: ZoneTable,
  { path, data, dataLength }: Znode,
  implied: ReadonlySet<string>,
): string | undefined {
  const [before, after] = [zones.ownership(path), table.ownership(path)];
  // A node that is only mirrored here belongs to another cluster.
  if (before.cluster !== undefined && before.cluster !== cluster) return undefined;
  // A region that hands its tables to the global tier has copied them there.
  if (after.cluster === globalCluster && isWithin(path, tablesPath)) return undefined;
  if (before.cluster !== after.cluster) {
    const hasMoved = after.zone.moved !== undefined && after.zone.moved.from === before.cluster;
    return hasMoved || (dataLength === 0 && implied.has(path)) ? undefined : unmoved;
  }
  const { conflict } = after.zone;
  if (after.cluster !== undefined || conflict === before.zone.conflict) return undefined;
  return unfitData(conflict, data);
}
