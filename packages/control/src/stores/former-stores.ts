import { utf8Text } from "@meridian/merge";
import {
  areNested,
  formerStoresPath,
  isPrivate,
  parseFormerStores,
  type StoreRecord,
  type Tree,
} from "@meridian/tree";
import { blocked } from "@meridian/wire";
import type { TableEdit } from "../platform/tables.ts";

/** The stores that were removed before finalizing. @throws {MeridianError} if unreadable. */
export function formerStores(tree: Tree): readonly StoreRecord[] {
  const node = tree.get(formerStoresPath);
  const former = node === undefined ? [] : parseFormerStores(utf8Text(node.data));
  if (typeof former === "string") throw blocked(former);
  return former;
}

/** The records whose ports no other store is given, unless its operator names the port. */
export function portHolders(tree: Tree): readonly StoreRecord[] {
  return [...tree.stores.table, ...formerStores(tree)];
}

/**
 * The former stores whose data is still to be deleted. A node of format 5 may have given the name
 * or the root to another store since, and the data is then that store's.
 */
export function unfinished(
  former: readonly StoreRecord[],
  table: readonly StoreRecord[],
): readonly StoreRecord[] {
  const isTaken = ({ name, root }: StoreRecord): boolean =>
    table.some((it) => it.state !== "deleted" && (it.name === name || areNested(it.root, root)));
  return former.filter((it) => it.state === "deleting" && !isTaken(it));
}

/** Like `unfinished`, by a node's own copies of the tables. */
export function unfinishedIn(tree: Tree): readonly StoreRecord[] {
  return unfinished(formerStores(tree), tree.stores.table);
}

/** The command that ends an unfinished deletion. */
export function howToFinish({ name }: StoreRecord): string {
  return `if its deletion was interrupted, run \`meridian store rm ${name} --delete-data\` again`;
}

/** Lists a store as a former one. Earlier stores at its root keep only their ports. */
export function withFormer(
  tree: Tree,
  { id, name, protocol, root, port, allow, ownTls }: StoreRecord,
  state: "removed" | "deleting" | "deleted",
  nowMs: number,
): TableEdit {
  const others = formerStores(tree)
    .map((it) => (it.root === root ? ({ ...it, state: "deleted" } as const) : it))
    .filter((it) => it.port !== port || it.state === "deleting");
  const past = isPrivate({ allow, ownTls }) && { privateUntilMs: Math.ceil(nowMs) };
  const privacy = state === "deleted" ? past : { allow, ownTls };
  return { [formerStoresPath]: [...others, { id, name, protocol, root, port, ...privacy, state }] };
}
