/**
 * Drops a moved store's nodes in steps, so that the other stores of its old home do not wait. The
 * digest covers the nodes, so each step is a command: the zone table, and then each `reap`. No
 * cluster reads or mirrors a zone that it does not store, and a seed omits the leftovers.
 */
import { isWithin, type ZoneTable } from "@meridian/zones";
import type { NodeStore } from "../nodes/node-store.ts";
import { makeBlank, type ResidentState } from "../zones/eviction.ts";

/** A cluster that may have leftovers. */
export interface DroppingState extends Pick<ResidentState, "nodes" | "holding" | "regions"> {
  /** The roots below which nodes are yet to be dropped, in the order of their turns. */
  leftovers: readonly string[];
  /** See `Command.dropsInSteps`; as of the command that is being applied. */
  readonly dropsInSteps: boolean;
}

/** Maximum number of a store's nodes that one command drops, which takes a few milliseconds. */
const droppedMax = 1_000;

/** Begins to drop a zone in steps. Returns false if it must be dropped at once. */
export function beginDrop(state: DroppingState, root: string): boolean {
  const top = state.nodes.get(root);
  if (top === undefined || !state.dropsInSteps || !mayLinger(state, root)) return false;
  makeBlank(state.nodes, top);
  if (!dropBelow(state.nodes, root, droppedMax)) state.leftovers = [...state.leftovers, root];
  return true;
}

/** Drops the next leftovers. */
export function dropLeftovers(state: DroppingState): void {
  const [root, ...others] = state.leftovers;
  if (root !== undefined && dropBelow(state.nodes, root, droppedMax)) state.leftovers = others;
}

/**
 * Drops all leftovers of the zones that a new table changes. If a store returns, for example, they
 * would otherwise pass for its copy.
 */
export function reviewLeftovers(state: DroppingState, before: ZoneTable): void {
  const ruleIn = (table: ZoneTable, root: string): string =>
    JSON.stringify([table.ownership(root).zone, table.fenceAt(root)]);
  const ended = state.leftovers.filter((root) => {
    return !mayLinger(state, root) || ruleIn(before, root) !== ruleIn(state.holding.zones, root);
  });
  for (const root of ended) dropBelow(state.nodes, root, Infinity);
  state.leftovers = state.leftovers.filter((root) => !ended.includes(root));
}

/** Whether a root is that of a moved store, of which nothing stays here and nothing is barred. */
function mayLinger({ holding, regions }: DroppingState, root: string): boolean {
  const { zone, residency } = holding.zones.ownership(root);
  if (zone.prefix !== root || zone.moved?.revision === undefined) return false;
  if (residency !== undefined || holding.has(root) || !holding.isSelective) return false;
  return !holding.zones.roots(regions).some((it) => it !== root && isWithin(it, root));
}

/** Removes up to `nodesMax` of a root's descendants, leaves first. Returns whether none is left. */
function dropBelow(nodes: NodeStore, root: string, nodesMax: number): boolean {
  const top = nodes.get(root);
  let at = top;
  for (let left = nodesMax; left > 0 && at !== undefined;) {
    const { parent, children } = at;
    if (children === undefined && at === top) break;
    if (children === undefined) {
      nodes.remove(at);
      left -= 1;
    }
    at = children?.first ?? parent;
  }
  return top?.children === undefined;
}
