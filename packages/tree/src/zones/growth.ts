import { utf8Text } from "@meridian/merge";
import {
  globalCluster,
  parseZones,
  tablesPath,
  tableText,
  zonesPath,
  type ZoneTable,
} from "@meridian/zones";
import type { Operation } from "../command.ts";
import type { Applied } from "../result.ts";
import { refused, type State, unchanged } from "../state.ts";
import { faultOfRegion } from "./founding.ts";
import { ensureRoots } from "./zone-switch.ts";

type Growth = Extract<Operation, { kind: "grow" }>;

/**
 * Returns the zone table that the global tier stores after taking it over from a standalone region.
 * The system tables become strict, and all other paths keep their owners.
 */
export function zonesHandedOver({ zones, placements }: ZoneTable): string {
  const strict = { prefix: tablesPath, consistency: "strict", home: "", conflict: "lww" };
  const others = zones.filter(({ prefix }) => !`${prefix}/`.startsWith(`${tablesPath}/`));
  const tables = { ...strict, replicate: "all" };
  return tableText([...others, tables], placements);
}

/**
 * Returns the zone table with which a standalone region takes over the paths assigned to a
 * nonexistent global tier. The first release bootstrapped every cluster with strict zones, even a
 * standalone region.
 */
export function zonesAdopted({ zones }: Pick<ZoneTable, "zones">, home: string): string {
  const others = zones.filter(({ prefix }) => prefix !== tablesPath);
  const adopted = others.map((zone) => {
    return zone.consistency === "strict" ? { ...zone, consistency: "regional", home } : zone;
  });
  return JSON.stringify(adopted);
}

/**
 * Adds regions that joined after bootstrap. If the command requests it, also hands the zone table
 * to the global tier, or takes it back from a global tier that never existed. Sessions and data are
 * kept, because no path with data changes its owner.
 */
export function grow(state: State, index: number, timeMs: number, growth: Growth): Applied {
  const { founding } = state;
  if (founding === undefined) return unchanged(index);
  const regions = [...new Set([...founding.regions, ...growth.regions])].sort();
  const fault = regions.map(faultOfRegion).find((found) => found !== undefined);
  if (fault !== undefined) return refused(index, fault);
  const { zones, version } = growth;
  const node = state.nodes.get(zonesPath);
  if (zones.byteLength > 0) {
    const isAdopted = !state.owns(zonesPath) && isUnheard(state);
    const isPresent = (isAdopted || state.owns(zonesPath)) && node?.version === version;
    if (!isPresent)
      return refused(index, `the zone table in this cluster is not at version ${version}`);
    const table = parseZones(utf8Text(zones));
    if (typeof table === "string") return refused(index, table);
    if (table.ownership(zonesPath).cluster !== (isAdopted ? state.cluster : globalCluster)) {
      return refused(index, "only the global tier can take over the zone table");
    }
  }
  state.founding = { ...founding, regions };
  state.refillTemplates();
  const draft = state.draft(index, timeMs);
  if (zones.byteLength > 0 && node !== undefined) {
    draft.change(node, zones, () => node.count(index, timeMs));
  }
  ensureRoots(state, draft);
  return state.finishOwn(draft);
}

/**
 * Whether the global tier owns the zone table, and this cluster has never mirrored another cluster.
 */
function isUnheard({ zones, cursors }: State): boolean {
  return zones.ownership(zonesPath).cluster === globalCluster && cursors.size === 0;
}
