import { isZookeeperRecord, type Operation, type Tree, UnreadableValueError } from "@meridian/tree";
import type { Encodable, IRequest, IResponse } from "@meridian/wire";

/**
 * Whether an operation needs `Command.hidesRecords`: it creates the record of a migration from
 * ZooKeeper, or a door's client deletes a znode that has records.
 */
export function meetsRecords(tree: Tree, operation: Operation, isDoor: boolean): boolean {
  if (operation.kind === "create") return isZookeeperRecord(operation);
  if (!isDoor) return false;
  if (operation.kind === "delete") return recordsBelow(tree, operation.path).length > 0;
  if (operation.kind !== "multi") return false;
  return operation.operations.some((part) => {
    return part.kind === "delete" && recordsBelow(tree, part.path).length > 0;
  });
}

/** Names the records that a response counts, for a door whose own node may not hold them. */
export function withRecords(
  tree: Tree,
  request: IRequest,
  response: Encodable<IResponse>,
): Encodable<IResponse> {
  const records = statPathsOf(request).flatMap((path) => recordsBelow(tree, path));
  return records.length === 0 ? response : { ...response, records: [...new Set(records)] };
}

/** The paths whose Stat a door shows in its answer. */
function statPathsOf(request: IRequest): readonly string[] {
  const { get, exists, children, getAccess, set, setAccess, multi, multiRead } = request;
  const single = get ?? exists ?? children ?? getAccess ?? set ?? setAccess;
  if (single !== undefined) return [single.path];
  const parts = multiRead?.parts ?? multi?.operations.flatMap((part) => part.set ?? []) ?? [];
  return parts.map(({ path }) => path);
}

/** A record that cannot be read counts as a plain child, and the member reports the damage. */
function recordsBelow(tree: Tree, path: string): readonly string[] {
  try {
    return tree.recordsBelow(path);
  } catch (error) {
    if (error instanceof UnreadableValueError) return [];
    throw error;
  }
}
