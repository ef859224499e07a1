import { utf8Text } from "@meridian/merge";
import { quotasPath } from "@meridian/zones";
import { parseQuotas } from "./quota-table.ts";
import type { Founding } from "../command.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import { nothing } from "../nodes/znode.ts";

/** Maximum number of nodes counted by one command, which takes a few milliseconds. */
const countedMax = 10_000;

/** The part of a cluster's state that quotas depend on. */
interface CountedState {
  readonly nodes: NodeStore;
  readonly founding: Founding | undefined;
}

/**
 * Activates a newly written quota table. Every cluster does this independently when it receives the
 * table. Edges accept no writes and count nothing.
 */
export function switchQuotas(state: CountedState): void {
  if (state.founding === undefined) return;
  const quotas = parseQuotas(utf8Text(state.nodes.get(quotasPath)?.data ?? nothing));
  // An unreadable table comes from a newer release. Treat it as having no quotas.
  state.nodes.quotas.replace(typeof quotas === "string" ? [] : quotas);
  countOn(state);
}

/** Counts the next batch of nodes that predate their quota. */
export function countOn(state: CountedState): void {
  const { nodes } = state;
  nodes.quotas.count(nodes, countedMax);
}
