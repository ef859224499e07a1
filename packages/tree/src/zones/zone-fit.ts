import { visitBelow } from "../nodes/subtree-walk.ts";
import { unfitData } from "@meridian/merge";
import {
  expandPrefix,
  globalCluster,
  isWithin,
  mayHold,
  type Ownership,
  regionTemplate,
  tablesPath,
  type ZoneTable,
} from "@meridian/zones";
import { pageOfNames } from "../nodes/child-names.ts";
import type { Znode } from "../nodes/znode.ts";
import type { State } from "../state.ts";
import { changedPrefixes } from "./zone-switch.ts";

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
 * without a move, no region would keep them, or their value is invalid under the new policy.
 * Returns at most ten, from the first 100,000 nodes.
 */
export function zoneViolations(state: State, table: ZoneTable): readonly ZoneViolation[] {
  // Nodes that either table requires have no owner of their own.
  const implied = new Set([...state.fixed, ...table.roots(state.regions)]);
  const violations: ZoneViolation[] = [];
  let left = nodesMax;
  const visit = (node: Znode): boolean => {
    const reason = reasonOf(state, table, node, implied);
    if (reason !== undefined) violations.push({ path: node.path, reason });
    left -= 1;
    return violations.length < violationsMax && left > 0;
  };
  const changed = new Set(changedRoots(state, table));
  // A zone nested in another changed zone is visited with the outer zone.
  const isNested = ({ parent }: Znode): boolean => {
    return parent !== undefined && (changed.has(parent) || isNested(parent));
  };
  for (const node of changed) {
    if (!isNested(node) && !(visit(node) && visitBelow(node, visit))) break;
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
  const fits = (node: Znode): boolean => {
    if (reasonOf(state, table, node, implied) === unmoved) return false;
    const { cluster, zone } = table.ownership(node.path);
    const isLeft = state.owns(node.path) && ![cluster, zone.moved?.from].includes(state.cluster);
    return !isLeft || (node.children?.visit(undefined, fits) ?? true);
  };
  const stranded = changedRoots(state, table).find((node) => !fits(node));
  return stranded && `${stranded.path}: ${unmoved}`;
}

/**
 * The root nodes of the zones that a table changes. A template matches any name: it stands for the
 * regions, and for the first 100,000 names that exist in its place.
 */
function changedRoots({ nodes, zones, regions }: State, table: ZoneTable): readonly Znode[] {
  const paths = changedPrefixes(zones, table).flatMap((prefix) => {
    const place = `${prefix}/`.indexOf(`/${regionTemplate}/`);
    const parent = place === -1 ? undefined : nodes.get(prefix.slice(0, place) || "/");
    const names = parent ? pageOfNames(parent, { limit: nodesMax }).names : [];
    return expandPrefix(prefix, [...new Set([...regions, ...names])]);
  });
  return paths.sort().flatMap((path) => nodes.get(path) ?? []);
}

function reasonOf(
  { zones, cluster, regions }: State,
  table: ZoneTable,
  { path, data, dataLength, owner }: Znode,
  implied: ReadonlySet<string>,
): string | undefined {
  const [before, after] = [zones.ownership(path), table.ownership(path)];
  // A node that is only mirrored here belongs to another cluster.
  if (before.cluster !== undefined && before.cluster !== cluster) return undefined;
  // A region that hands its tables to the global tier has copied them there.
  if (after.cluster === globalCluster && isWithin(path, tablesPath)) return undefined;
  const isEmptyRoot = dataLength === 0 && owner === undefined && implied.has(path);
  if (before.cluster !== after.cluster) {
    const hasMoved = after.zone.moved !== undefined && after.zone.moved.from === before.cluster;
    return hasMoved || isEmptyRoot ? undefined : unmoved;
  }
  if (after.cluster !== undefined) return undefined;
  const { conflict } = after.zone;
  const purged = isEmptyRoot ? undefined : faultOfHolders(before, after, regions);
  return purged ?? (conflict === before.zone.conflict ? undefined : unfitData(conflict, data));
}

/** Refuses a residency under which every region that has an eventual node would purge it. */
function faultOfHolders(
  before: Ownership,
  after: Ownership,
  regions: readonly string[],
): string | undefined {
  const holders = regions.filter((region) => mayHold(before, region));
  if (holders.some((region) => mayHold(after, region))) return undefined;
  return (
    `the data is only in ${holders.join(", ")}, and would be purged: ` +
    "first add the new regions to the residency, then remove the old ones"
  );
}
