/** The rules that the tree has for the sake of the SDK's recipes. */
import { quote } from "@meridian/zones";
import type { Command, NodeOperation, Operation } from "../command.ts";
import type { Failure } from "../failure.ts";
import type { Znode } from "../nodes/znode.ts";

const claimPath = /\/items\/item-[\d-]+\/claim$/;
/** A claim has a random mark as its data. */
const claimBytesMax = 32;

/** Whether an operation names the creation of a node, or claims the item of a queue. */
export function meetsRecipeRules(operation: Operation): boolean {
  // Every write passes here, and most are sets.
  if (operation.kind === "set") return operation.created !== undefined;
  if (operation.kind === "provisional") return meetsRecipeRules(operation.operation);
  if (operation.kind === "multi") return operation.operations.some(isMet);
  return isMet(operation);
}

function isMet(part: Operation | NodeOperation): boolean {
  return part.kind === "create" ? isClaim(part) : namesCreation(part);
}

/** Whether an operation is meant for one node only, and for no later one at its path. */
export function namesCreation(operation: Operation | NodeOperation): boolean {
  return "created" in operation && operation.created !== undefined;
}

/** Returns a refusal if an operation is meant for an earlier node at this one's path. */
export function refuseSuccessor(
  { lacksRecipeRules }: Pick<Command, "lacksRecipeRules">,
  { path, created }: Exclude<NodeOperation, { kind: "create" }>,
  { czxid, ctimeMs }: Znode,
): Failure | undefined {
  if (created === undefined || lacksRecipeRules === true) return undefined;
  if (created.czxid === czxid && created.ctimeMs === ctimeMs) return undefined;
  return { code: "NO_NODE", message: `${quote(path)} was deleted, and another node has its path` };
}

/**
 * Whether a create takes the item of a queue. No quota refuses it, or a full queue could never be
 * drained. An item has at most one claim, so claims at most double the znodes below a quota.
 */
export function isClaim(create: Extract<NodeOperation, { kind: "create" }>): boolean {
  const { mode, parents, acl, data, path } = create;
  const isSmall = acl === undefined && data.byteLength <= claimBytesMax;
  return mode === "ephemeral" && !parents && isSmall && claimPath.test(path);
}
