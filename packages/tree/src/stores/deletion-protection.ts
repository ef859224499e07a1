import { isWithin, shell } from "@meridian/zones";
import type { NodeOperation } from "../command.ts";
import type { StoreRecord } from "./store-record.ts";

/** Why a protected store refuses something, such as "be removed". Undefined for other stores. */
export function protectionAgainst(
  action: string,
  { name, deletionProtection }: Pick<StoreRecord, "name" | "deletionProtection">,
): string | undefined {
  if (deletionProtection !== true) return undefined;
  const remedy = shell`run \`meridian store set ${name} --no-deletion-protection\` first`;
  return `store ${name} is protected from deletion, and cannot ${action}: ${remedy}`;
}

/** The name of the store in a message of `protectionAgainst`; undefined for any other message. */
export function protectedStoreIn(message: string): string | undefined {
  return /store (\S+) is protected from deletion, /.exec(message)?.[1];
}

/**
 * Why a multi is refused, if it is a batch of a recursive delete that reaches a protected store.
 * The SDK sends such a batch as a check of the subtree's top, followed by
 * deletions below it.
 */
export function faultOfSubtreeDeletion(
  stores: readonly StoreRecord[],
  operations: readonly NodeOperation[],
): string | undefined {
  const [top] = operations;
  if (top?.kind !== "check") return undefined;
  const deletions = operations.slice(1);
  if (!deletions.every(({ kind, path }) => kind === "delete" && isWithin(path, top.path)))
    return undefined;
  // Inside a store, a check with a version is a program's own compare-and-delete.
  const store = stores.find(
    ({ root, deletionProtection }) =>
      deletionProtection === true &&
      (top.version === -1 || isWithin(root, top.path)) &&
      deletions.some(({ path }) => isWithin(path, root)),
  );
  return store && protectionAgainst("lose a subtree", store);
}
