import { utf8Text } from "@meridian/merge";
import {
  areNested,
  formerStoresPath,
  parseFormerStores,
  type StoreRecord,
  type Tree,
} from "@meridian/tree";
import { blocked } from "@meridian/wire";

/**
 * The stores that were removed while the table had format 5, which keeps no record of them.
 * @throws {MeridianError} if unreadable.
 */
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
 * The former stores whose data is still to be deleted; see `InterruptedDeletions`. A node of format
 * 5 may have given the name or the root to another store since, and the data is then that store's.
 */
export function unfinishedIn(tree: Tree): readonly StoreRecord[] {
  const others = tree.stores.records;
  const isTaken = ({ name, root }: StoreRecord): boolean =>
    others.some((it) => it.name === name || areNested(it.root, root));
  return formerStores(tree).filter((it) => it.state === "deleting" && !isTaken(it));
}
