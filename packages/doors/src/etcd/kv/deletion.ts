import {
  type Applied,
  coverOf,
  isOneKey,
  type Key,
  type KeyRange,
  type ValueOperation,
} from "@meridian/tree";
import { refusal } from "../protocol/status.ts";
import { type KeyChange, keyChangesOf } from "../store/key-changes.ts";
import { readNow } from "../store/present-keys.ts";
import type { Store } from "../store/store.ts";

/** Preconditions that fail if any key in the range changes from now on. */
export function expectationsOf(store: Store, range: KeyRange): readonly ValueOperation[] {
  const { values } = store.tree;
  const ofKey = (key: Key): ValueOperation => {
    const path = store.pathOf(key);
    return { kind: "expect", path, mzxid: values.get(path)?.stat.mzxid ?? 0 };
  };
  if (isOneKey(range)) return [ofKey(range.from)];
  const spans = coverOf(store.root, range);
  const census = values.census(spans);
  // A high index from a former home cluster would hide later writes from the census.
  const hidden = census.newest > store.tree.appliedIndex ? readNow(store, range) : [];
  return [{ kind: "expect-spans", spans, census }, ...hidden.map(({ key }) => ofKey(key))];
}

/** The step that deletes all keys in a range that this cluster owns, in a single revision. */
export function deletionOf(store: Store, range: KeyRange): ValueOperation {
  if (isOneKey(range)) return { kind: "clear", path: store.pathOf(range.from) };
  return { kind: "clear-keys", root: store.root, range };
}

/**
 * The key changes made by a write, in order.
 * @throws {EtcdError} if they are unknown.
 */
export function changesBy({ root }: Store, { transactions }: Applied): readonly KeyChange[] {
  const [transaction] = transactions;
  const changes = transaction === undefined ? [] : keyChangesOf(root, transaction);
  if (changes === undefined) throw refusal("timeout");
  return changes.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}
