import { utf8Text } from "@meridian/merge";
import { quotasPath } from "@meridian/zones";
import { parseQuotas, type Quota, quotasInForce } from "./quota-table.ts";
import type { Founding } from "../command.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import { nothing } from "../nodes/znode.ts";

/** Maximum number of nodes counted by one command, which takes a few milliseconds. */
const countedMax = 10_000;

/** The part of a cluster's state that quotas depend on. */
interface CountedState {
  readonly nodes: NodeStore;
  readonly founding: Founding | undefined;
  readonly regions: readonly string[];
}

/**
 * Activates a newly written quota table. Every cluster does this independently when it receives the
 * table. Edges accept no writes and count nothing.
 */
export function switchQuotas(state: CountedState): void {
  if (state.founding === undefined) return;
  state.nodes.quotas.replace(quotasInForce(tableOf(state), state.regions));
  countOn(state);
}

/** Gives a new region its quotas of the templates, and takes those of a removed region away. */
export function refillQuotas(state: CountedState): void {
  if (tableOf(state).some(({ template }) => template)) switchQuotas(state);
}

/** Counts the next batch of nodes that predate their quota. */
export function countOn(state: CountedState): void {
  const { nodes } = state;
  nodes.quotas.count(nodes, countedMax);
}

/** An unreadable table comes from a newer release, and counts as having no quotas. */
function tableOf({ nodes }: CountedState): readonly Quota[] {
  const quotas = parseQuotas(utf8Text(nodes.get(quotasPath)?.data ?? nothing));
  return typeof quotas === "string" ? [] : quotas;
}
