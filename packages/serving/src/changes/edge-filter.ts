import {
  type Change,
  type EdgeConsumer,
  mayCopyToEdge,
  type Transaction,
  type Tree,
} from "@meridian/tree";
import type { IOpenChanges } from "@meridian/wire";

/**
 * Identifies the edge that opens a change stream; undefined if the consumer is not an edge. All
 * platform nodes accept compression, and nodes of other regions follow only a cluster's own writes.
 */
export function edgeOf({ unpacks, ownOnly, edge }: IOpenChanges): EdgeConsumer | undefined {
  if (edge !== undefined) return { parts: edge.paths };
  return unpacks && !ownOnly ? {} : undefined;
}

/** The part of a transaction that an edge may copy; undefined if there is none. */
export function withinEdge(
  tree: Tree,
  transaction: Transaction,
  edge: EdgeConsumer,
): Transaction | undefined {
  if (!tree.sparesEdges || transaction.changes.length === 0) return transaction;
  const isCopied = ({ path }: Change): boolean => mayCopyToEdge(tree.ownership(path), path, edge);
  if (transaction.changes.every(isCopied)) return transaction;
  const changes = transaction.changes.filter(isCopied);
  return changes.length === 0 ? undefined : { ...transaction, changes };
}
