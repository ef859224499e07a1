import { utf8Text } from "@meridian/merge";
import { accessPath } from "@meridian/zones";
import type { NodeStore } from "../nodes/node-store.ts";
import { AccessRules } from "./access-rules.ts";
import { parseAccess } from "./access-table.ts";

/** The part of a cluster's state that the rules depend on. */
interface RuledState {
  readonly nodes: NodeStore;
  readonly namedRegions: readonly string[];
}

/**
 * Returns the access rules stored in a tree, or undefined if there are none. Each cluster
 * replicates the rules through its own log, so all replicas apply the same rules at the same index.
 */
export function rulesInForce({ nodes, namedRegions }: RuledState): AccessRules | undefined {
  const node = nodes.get(accessPath);
  if (node === undefined) return undefined;
  // An unreadable table comes from a newer release, so deny everything.
  const table = parseAccess(utf8Text(node.data));
  return new AccessRules(typeof table === "string" ? undefined : table, namedRegions);
}
