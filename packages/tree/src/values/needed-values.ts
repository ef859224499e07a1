import type { NodeOperation, Operation } from "../command.ts";
import { visitKeys } from "../keys/key-walk.ts";
import type { ValueOperation } from "./operation.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import { readStored, UnreadableValueError } from "../nodes/stored-value.ts";
import type { Znode } from "../nodes/znode.ts";

/**
 * Reads the stored values that applying a client's write may need, on any of its branches. Returns
 * a refusal if one is damaged, since a committed command can no longer be refused.
 */
export function refuseUnreadable(
  nodes: NodeStore,
  operation: Operation,
): { readonly code: "CORRUPT"; readonly message: string } | undefined {
  try {
    readNeeded(nodes, operation);
    return undefined;
  } catch (error) {
    if (!(error instanceof UnreadableValueError)) throw error;
    return { code: "CORRUPT", message: `${error.message}: replace or delete the damaged value` };
  }
}

function readNeeded(nodes: NodeStore, operation: Operation): void {
  if (operation.kind === "values") {
    for (const step of operation.operations) readForStep(nodes, step);
  } else if (operation.kind === "provisional") {
    // A provisional write keeps the data on which it is based.
    for (const { path } of partsOf(operation.operation)) read(nodes.get(path));
  } else if (operation.kind === "set-acl") read(nodes.get(operation.path));
  else for (const { path } of partsOf(operation).filter(buildsOnData)) read(nodes.get(path));
}

function readForStep(nodes: NodeStore, step: ValueOperation): void {
  if (step.kind === "put" && step.data === undefined) read(nodes.get(step.path));
  if (!("test" in step) || step.test.target !== "data") return;
  if (step.kind === "compare") read(nodes.get(step.path));
  else visitKeys(nodes, step.root, step.range, (_key, node) => (read(node), true));
}

function partsOf(operation: Operation): readonly NodeOperation[] {
  const { kind } = operation;
  if (kind === "multi") return operation.operations;
  return kind === "create" || kind === "set" || kind === "delete" ? [operation] : [];
}

function buildsOnData(part: NodeOperation): boolean {
  return part.kind === "set" ? part.base !== undefined : "isAddition" in part && !!part.isAddition;
}

function read(node: Znode | undefined): void {
  if (node?.stored !== undefined) readStored(node.stored);
}
