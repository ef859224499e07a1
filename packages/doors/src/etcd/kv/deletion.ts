import {
  type Applied,
  coverOf,
  isOneKey,
  type KeyRange,
  type ValueOperation,
} from "@meridian/tree";
import { refusal } from "../protocol/status.ts";
import { type KeyChange, keyChangesOf } from "../store/key-changes.ts";
import { readNow } from "../store/present-keys.ts";
import type { Store } from "../store/store.ts";

/** The steps of a write. Its expectations go before all writes of the command. */
export interface WriteSteps {
  readonly expected: readonly ValueOperation[];
  readonly writes: readonly ValueOperation[];
}

/** The step that fails if a key of the range has changed since now. */
export function expectationOf(store: Store, range: KeyRange): ValueOperation {
  const { values } = store.tree;
  if (isOneKey(range)) {
    const path = store.pathOf(range.from);
    return { kind: "expect", path, mzxid: values.get(path)?.stat.mzxid ?? 0 };
  }
  const spans = coverOf(store.root, range);
  return { kind: "expect-spans", spans, census: values.census(spans) };
}

/** The steps that delete all keys of a range that this cluster owns, at one revision. */
export function deletionOf(store: Store, range: KeyRange): WriteSteps {
  if (isOneKey(range)) {
    return { expected: [], writes: [{ kind: "clear", path: store.pathOf(range.from) }] };
  }
  if (!store.node.lacking.has("whole-deletes")) {
    return { expected: [], writes: [{ kind: "clear-keys", root: store.root, range }] };
  }
  // Members of earlier releases must be told each key.
  const paths = readNow(store, range).map(({ key }) => store.pathOf(key));
  const own = paths.filter((path) => store.moved.zones.clusterOf(path) === undefined);
  return {
    expected: [expectationOf(store, range)],
    writes: own.map((path) => ({ kind: "clear", path })),
  };
}

/** What a write has done to keys, in their order. @throws {EtcdError} if that is not known. */
export function changesBy({ root }: Store, { transactions }: Applied): readonly KeyChange[] {
  const [transaction] = transactions;
  const changes = transaction === undefined ? [] : keyChangesOf(root, transaction);
  if (changes === undefined) throw refusal("timeout");
  return changes.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}
