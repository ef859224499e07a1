import { isInTransition, isWithin, type Tree } from "@meridian/tree";
import { blocked } from "@meridian/wire";

/** Stands for the writes that a lost home may still make: a million a second for twelve days. */
export const lostRevisions: number = 2 ** 40;

/** Whether a zone is the root of a store whose sessions and revisions move with it. */
export function isStoreZone(tree: Tree, prefix: string): boolean {
  const { zones } = tree.holding;
  const { moved } = zones.ownership(prefix).zone;
  if (moved?.revision !== undefined || tree.stores.at(prefix)?.beganEmpty) return true;
  // The keys of a zone that has moved by itself have other revisions in each cluster.
  const hasMoved = moved !== undefined || zones.placementAt(prefix)?.hasMoved === true;
  return !hasMoved && tree.stores.at(prefix) !== undefined;
}

/**
 * Checks the move of a zone that is the root of a store.
 * @throws {MeridianError} BAD_ARGUMENTS if the store cannot move whole.
 */
export function checkStore(tree: Tree, prefix: string): void {
  const record = tree.stores.at(prefix);
  const { name } = record ?? {};
  if (record !== undefined && isInTransition(record))
    throw blocked(`store ${name} is ${record.state}: try again later`);
  if (name !== undefined && !isStoreZone(tree, prefix)) {
    const cause = `the data of store ${name} has moved before it was a store`;
    throw blocked(`${cause}, and cannot keep its revisions: copy it with \`meridian migrate\``);
  }
  const inner = tree.zonesInForce.find((it) => it.prefix !== prefix && isWithin(it.prefix, prefix));
  if (inner === undefined || !isStoreZone(tree, prefix)) return;
  throw blocked(`a store moves whole, but ${inner.prefix} is a zone of its own: remove that first`);
}
