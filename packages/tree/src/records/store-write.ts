import { isWithin, joinPath, quote, shell, tablesPath } from "@meridian/zones";
import { refuseWrite } from "../access/access-check.ts";
import { issuedIn } from "../access/tenants.ts";
import { formerBackendsPath } from "../authority/move-records.ts";
import type { AccessOperation, NodeOperation, Operation } from "../command.ts";
import type { Failure } from "../failure.ts";
import type { State } from "../state.ts";
import { faultOfSubtreeDeletion } from "../stores/deletion-protection.ts";
import type { StoreRecord } from "../stores/store-record.ts";
import { switchMark } from "../values/versioned-roots.ts";
import { isDoorRecord } from "../keys/key-path.ts";

type Write = NodeOperation | AccessOperation;

/** Refuses a caller's write that a store forbids, before it enters a log. */
export function refuseStoreWrite(
  state: State,
  write: Write,
  identities: readonly string[],
  isProvisional: boolean,
): Failure | undefined {
  const { guard, writeGuard } = state.stores;
  const damage = refuseDamage(state, write);
  // Only the log knows the outcome of a repeated write, so the tree decides wherever it can. A new
  // zone table is acted on before it is applied.
  const isLeft = writeGuard === guard && !isProvisional && !write.path.startsWith(tablesPath);
  if (isLeft && damage === undefined) return undefined;
  const node = state.nodes.get(write.path);
  return (
    (damage && state.rules && refuseWrite(state.rules, { session: 0, identities }, write, node)) ??
    guard?.refuseWrite({ identities }, write, node) ??
    damage
  );
}

/** Refuses a recursive delete in a protected store, unless it comes from a client of a door. */
export function refuseSubtreeDeletion(
  { stores }: State,
  operation: Operation | NodeOperation,
  identities: readonly string[] = [],
): (Failure & { readonly part: number }) | undefined {
  if (operation.kind !== "multi") return undefined;
  const message = faultOfSubtreeDeletion(stores.records, operation.operations);
  if (message === undefined || issuedIn(identities).length < identities.length) return undefined;
  return { code: "BAD_ARGUMENTS", message, part: 0 };
}

/** Refuses to change a store's bookkeeping or to delete its root, even for an admin. */
function refuseDamage({ stores, nodes, fixed }: State, { kind, path }: Write): Failure | undefined {
  const held =
    kind === "delete" && fixed.has(path) && stores.records.find(({ root }) => isWithin(root, path));
  if (held) {
    const message = `${quote(path)} holds store ${held.name}: ${howToDelete(held)}`;
    return { code: "BAD_ARGUMENTS", message };
  }
  if (kind === "check" || !path.includes("/%!")) return undefined;
  const store = stores.records.find((it) => isBookkeeping(it, path));
  // Deleting this record is how an operator permits another import.
  if (store === undefined || (kind === "delete" && path === formerBackendsPath(store.root)))
    return undefined;
  const remedy = kind === "delete" ? howToDelete(store) : "use its doors or `meridian store`";
  return {
    // A restore by an earlier release creates each node, and leaves an equal one alone.
    code: kind === "create" && nodes.get(path) !== undefined ? "NODE_EXISTS" : "BAD_ARGUMENTS",
    message: `${quote(path)} is bookkeeping of store ${store.name}: ${remedy}`,
  };
}

function isBookkeeping({ protocol, root }: StoreRecord, path: string): boolean {
  return protocol === "etcd"
    ? isDoorRecord(root, path)
    : isWithin(path, joinPath(root, switchMark));
}

function howToDelete({ name }: StoreRecord): string {
  return shell`delete the store with \`meridian store rm ${name} --delete-data\``;
}
