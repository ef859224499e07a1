import { unfitData } from "@meridian/merge";
import {
  type ChangedRange,
  concernsData,
  expandPrefix,
  globalCluster,
  isWithin,
  planChange,
  regionTemplate,
  tablesPath,
  type ZoneTable,
} from "@meridian/zones";
import { pageOfNames } from "../nodes/child-names.ts";
import type { Znode } from "../nodes/znode.ts";
import type { State } from "../state.ts";

/** A node that conflicts with a proposed zone table. */
export interface ZoneViolation {
  readonly path: string;
  readonly reason: string;
}

/** The data in one range of a plan. */
interface RangeSize {
  readonly path: string;
  readonly nodes: number;
  readonly bytes: number;
}

/** How data fits a proposed zone table. */
export interface ZoneFit {
  /** Empty if all data fits. A cluster names at most ten nodes. */
  readonly misfits: readonly ZoneViolation[];
  readonly sizes: readonly RangeSize[];
}

const violationsMax = 10;

/** The reason for a node whose owner would change without a move. */
export const unmoved =
  "existing data would not move: move the zone instead, or create it before writing data";

/**
 * Judges the planner's conditions on the data that this cluster writes. It visits every node of the
 * ranges that have a condition or are stored elsewhere afterwards, and no other.
 */
export function zoneFit(state: State, table: ZoneTable): ZoneFit {
  const implied = new Set([...state.fixed, ...table.roots(state.regions)]);
  const ranges = planChange(state.zones, table, state.regions);
  const roots = new Set(ranges.map(({ path }) => path));
  const misfits: ZoneViolation[] = [];
  const sizes = ranges.flatMap((range) => {
    if (!concernsData(range) || !range.writers.includes(state.cluster)) return [];
    const { path, before, after } = range;
    const size = { path, nodes: 0, bytes: 0 };
    const open = nodesAt(state, path).filter((it) => it.path === path || !roots.has(it.path));
    for (const node of open) {
      const isInside =
        state.zones.ownership(node.path).zone === before.zone &&
        table.ownership(node.path).zone === after.zone;
      if (!isInside) continue;
      node.children?.visit(undefined, (child) => open.push(child) > 0);
      if (isImplied(node, implied)) continue;
      size.nodes += 1;
      size.bytes += node.dataLength;
      const reason = misfits.length < violationsMax ? reasonOf(range, node) : undefined;
      if (reason !== undefined) misfits.push({ path: node.path, reason });
    }
    return size;
  });
  return { misfits, sizes };
}

/** The nodes at a prefix. A template stands for the regions, and for `limit` other names. */
export function nodesAt(
  { nodes, regions }: State,
  prefix: string,
  limit: number = Infinity,
): Znode[] {
  const place = `${prefix}/`.indexOf(`/${regionTemplate}/`);
  const parent = place === -1 ? undefined : nodes.get(prefix.slice(0, place) || "/");
  const names = parent ? pageOfNames(parent, { limit }).names : [];
  const paths = expandPrefix(prefix, [...new Set([...regions, ...names])]);
  return paths.flatMap((path) => nodes.get(path) ?? []);
}

/** Whether a node is no data: a table requires it, and it has neither a value nor a session. */
export function isImplied(
  { path, dataLength, owner }: Znode,
  implied: ReadonlySet<string>,
): boolean {
  return dataLength === 0 && owner === undefined && implied.has(path);
}

/** Whether a node is among the tables that a region copies to a new global tier. */
export function isHandedOver({ path }: Znode, to: string | undefined): boolean {
  return to === globalCluster && isWithin(path, tablesPath);
}

function reasonOf(
  { condition, before, after, writers }: ChangedRange,
  node: Znode,
): string | undefined {
  switch (condition) {
    case undefined:
      return undefined;
    case "unmoved":
      return isHandedOver(node, after.cluster) ? undefined : unmoved;
    case "purged":
      return (
        `the data is only in ${writers.join(", ")}, and would be purged: ` +
        "first add the new regions to the residency, then remove the old ones"
      );
    case "reread": {
      const unfit = unfitData(after.zone.conflict, node.data);
      if (unfit !== undefined || before.zone.conflict !== "counter" || node.dataLength === 0)
        return unfit;
      return "the counter would read 0 under another conflict policy: delete it, or keep this one";
    }
  }
}
