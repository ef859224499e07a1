import {
  directoryOf,
  isOneKey,
  type Key,
  type KeyRange,
  pathOf,
  type Tree,
  type Value,
} from "@meridian/tree";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";

/** A door's root path and the local tree. */
export interface KeyPlace {
  /** See `StoreOptions.storeId`. */
  readonly id?: string | undefined;
  readonly root: string;
  readonly tree: Tree;
}

/** A key with its value. */
export interface Entry {
  readonly key: Key;
  readonly value: Value;
}

/**
 * The home whose large copy, applied part by part, leaves keys of a range in a mix of two states:
 * now, or at any time after a revision.
 */
export function tornBy(
  { root, tree }: KeyPlace,
  range: KeyRange,
  revision?: number,
): string | undefined {
  if (!tree.copies.hasTorn) return undefined;
  return tree.copies.tornAt(directoryOf(root, range), !isOneKey(range), revision);
}

/**
 * Refuses keys that are torn, or have been since a revision; see `tornBy`.
 * @throws {EtcdError}
 */
export function refuseTorn(place: KeyPlace, range: KeyRange, revision?: number): void {
  const isSwitching = place.tree.stores.switchingAt(place.root) !== undefined;
  if (isSwitching || place.tree.stores.isEndingLeases(place.root)) {
    const change = isSwitching ? "restored" : "taken over";
    const message = `meridian: the store is being ${change}; retry later`;
    throw new EtcdError(StatusCode.UNAVAILABLE, message, { meridianCode: "STALE" });
  }
  const origin = tornBy(place, range);
  if (origin !== undefined) {
    const message = `meridian: this region has only part of a resync of ${origin}; retry later`;
    throw new EtcdError(StatusCode.UNAVAILABLE, message, { meridianCode: "STALE" });
  }
  if (tornBy(place, range, revision) !== undefined) throw refusal("compacted");
}

/**
 * Visits the keys of a range in the current tree in order, until `visit` returns false. Returns the
 * number of visits.
 * @throws {EtcdError} if the range is torn; see `refuseTorn`.
 */
export function visitNow(
  place: KeyPlace,
  range: KeyRange,
  visit: (key: Key, value: () => Value, count: number) => boolean,
): number {
  const { root, tree } = place;
  refuseTorn(place, range);
  let count = 0;
  if (isOneKey(range)) {
    const value = tree.values.get(pathOf(root, range.from));
    if (value !== undefined) visit(range.from, () => value, (count = 1));
  } else tree.values.visitKeys(root, range, (key, value) => visit(key, value, (count += 1)));
  return count;
}

/** The first entries of a range; see `visitNow`. */
export function readNow(place: KeyPlace, range: KeyRange, limit: number = Infinity): Entry[] {
  const entries: Entry[] = [];
  visitNow(place, range, (key, value) => entries.push({ key, value: value() }) < limit);
  return entries;
}

/** The number of keys in a range, up to a limit; see `visitNow`. */
export function countNow(place: KeyPlace, range: KeyRange, limit: number): number {
  return visitNow(place, range, (_key, _value, count) => count < limit);
}
