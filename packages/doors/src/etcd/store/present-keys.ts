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
  if (place.tree.stores.switchingAt(place.root) !== undefined) {
    const message = "meridian: the store is being restored; retry later";
    throw new EtcdError(StatusCode.UNAVAILABLE, message, { meridianCode: "STALE" });
  }
  const origin = tornBy(place, range);
  if (origin !== undefined) {
    const message = `meridian: this region has only part of a new copy of ${origin}; retry later`;
    throw new EtcdError(StatusCode.UNAVAILABLE, message, { meridianCode: "STALE" });
  }
  if (tornBy(place, range, revision) !== undefined) throw refusal("compacted");
}

/**
 * The first entries of a range in the current tree, in key order.
 * @throws {EtcdError} if the range is torn; see `refuseTorn`.
 */
export function readNow(place: KeyPlace, range: KeyRange, limit: number = Infinity): Entry[] {
  const { root, tree } = place;
  refuseTorn(place, range);
  if (isOneKey(range)) {
    const value = tree.values.get(pathOf(root, range.from));
    return value === undefined ? [] : [{ key: range.from, value }];
  }
  const entries: Entry[] = [];
  tree.values.visitKeys(root, range, (key, value) => entries.push({ key, value: value() }) < limit);
  return entries;
}
