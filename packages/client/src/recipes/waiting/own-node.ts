import type { NodeValue } from "../../operations/result.ts";
import type { OperationOptions, Pinned } from "../../routing/router.ts";
import type { RecipeContext } from "../recipe-context.ts";

/** Reads a node at the newest level of its zone, so that a write can be conditional on it. */
export function readOwnNode(
  { client, router }: Pick<RecipeContext, "client" | "router">,
  path: string,
  options: OperationOptions & Pinned = {},
): Promise<NodeValue> {
  const isEventual = router.policyOf(path).consistency === "eventual";
  return client.get(path, { ...options, consistency: isEventual ? "regional" : "strict" });
}
