import { aclPermits } from "@meridian/serving";
import {
  type Change,
  hasValueIn,
  type HistoryEntry,
  permission,
  type Transaction,
  type Value,
} from "@meridian/tree";
import { bytesOf, type Key } from "../keys/key-path.ts";
import type { KeyValue, WatchEvent } from "../protocol/messages.ts";
import type { Store } from "../store/store.ts";

/** What happened to one key, told to any number of watches. */
export interface KeyEvent {
  readonly key: Key;
  readonly revision: number;
  readonly isDeletion: boolean;
  readonly event: WatchEvent;
  /** The value before; undefined: there was none, or it is not known any more. */
  readonly before: () => KeyValue | undefined;
}

/** What a transaction did to keys, in its order. Keys that an ACL hides go to `hidden` instead. */
export function eventsOf(
  store: Store,
  { index: revision, transaction }: HistoryEntry,
  hidden: Set<Key>,
): readonly KeyEvent[] {
  const { index, changes } = transaction;
  const events: KeyEvent[] = [];
  const isOwn = transaction.origin === store.node.place.cluster;
  /** Whether paths have a value, of those that the transaction has changed so far. */
  const known = new Map<string, boolean>();
  for (const change of changes) {
    const { path } = change;
    if (!store.holds(path) || !(isOwn || isMoved(store, transaction, change))) continue;
    const key = shownKey(store, change, hidden);
    const isDeletion = change.kind === "deleted" || !hasValueIn(change);
    const since = isOwn ? change.stat.mzxid : revision;
    const isTold = !isDeletion || (known.get(path) ?? hadValue(store, change, since));
    known.set(path, !isDeletion);
    if (key === undefined || !isTold) continue;
    const isNew = !isDeletion && change.stat.czxid === index;
    const written = isOwn ? change : writtenHere(change, revision, isNew);
    const kv = isDeletion
      ? { key: bytesOf(key), mod_revision: revision }
      : store.keyValue(key, written);
    let former: KeyValue | undefined;
    const before = (): KeyValue | undefined => {
      return isNew ? undefined : (former ??= store.before(key, revision));
    };
    events.push({ key, revision, isDeletion, event: { type: Number(isDeletion), kv }, before });
  }
  // One request may delete many: etcd tells of them in the order of their keys.
  if (!events.every(({ isDeletion }) => isDeletion)) return events;
  return events.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}

/** The key of a change; undefined if there is none, or if an ACL hides it. */
function shownKey(store: Store, change: Change, hidden: Set<Key>): Key | undefined {
  const key = store.keyAt(change.path);
  if (key === undefined || aclPermits(store.tree, [], permission.read, change)) return key;
  hidden.add(key);
  return undefined;
}

/** Whether another cluster wrote the value of a key that has moved there. */
function isMoved(store: Store, { origin, index }: Transaction, change: Change): boolean {
  if (store.moved.zones.clusterOf(change.path) !== origin) return false;
  // Other changes are of what else a node has. Parts of a snapshot, with index 0, do not tell.
  return change.kind === "deleted" || index === 0 || change.stat.mzxid === index;
}

/**
 * A value of another cluster with the revision at which it came here: a client goes on after that
 * of the last event.
 */
function writtenHere({ data, stat }: Change, revision: number, isNew: boolean): Value {
  return { data, stat: { ...stat, mzxid: revision, ...(isNew && { czxid: revision }) } };
}

/** Whether there was a value before a revision, by a change that left none. */
function hadValue(store: Store, change: Change, revision: number): boolean {
  if (change.kind !== "changed") return change.kind === "deleted" && hasValueIn(change);
  const former = store.former.at(change.path, revision - 1);
  return former === undefined || former.value !== undefined;
}
