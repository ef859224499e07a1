import { utf8Text } from "@meridian/merge";
import { globalCluster, parseZones, quote, validatePrefix, zonesPath } from "@meridian/zones";
import type { Operation } from "../command.ts";
import type { Applied } from "../result.ts";
import { refused, type State, unchanged } from "../state.ts";
import { ensureRoots } from "./zone-switch.ts";

/**
 * Bootstraps a cluster with its name, the regions and the zone table, and creates the zone roots.
 * These initial nodes appear in no change stream, because the history starts after them.
 */
export function found(
  state: State,
  index: number,
  timeMs: number,
  founding: Extract<Operation, { kind: "bootstrap" }>,
): Applied {
  if (state.founding !== undefined) return unchanged(index);
  const { cluster, regions, zones } = founding;
  const table = parseZones(utf8Text(zones));
  if (typeof table === "string") return refused(index, table);
  const names = cluster === globalCluster ? regions : [cluster, ...regions];
  const fault = names.map(faultOfRegion).find((found) => found !== undefined);
  if (fault !== undefined) return refused(index, fault);
  state.founding = founding;
  state.cluster = cluster;
  state.useZones(table);
  ensureRoots(state, state.draft(index, timeMs));
  const node = state.nodes.get(zonesPath);
  if (node !== undefined) {
    state.nodes.touch(node);
    state.nodes.setData(node, zones);
  }
  state.resetHistory();
  state.history.markFirst();
  return unchanged(index);
}

/**
 * Describes what is wrong with a region's name. It must be a valid path component and differ from
 * the name of the global cluster.
 */
export function faultOfRegion(region: string): string | undefined {
  if (region === "" || region === globalCluster || region.includes("/")) {
    return `${quote(region)} is not a valid region name`;
  }
  return validatePrefix(`/${region}`);
}
