import { aclPermits } from "@meridian/serving";
import {
  type HistoryEntry,
  isSwitch,
  isWithin,
  type Key,
  permission,
  revisionsOf,
  skippedPaths,
  skipsWrites,
  type Stat,
  type Transaction,
  type Value,
} from "@meridian/tree";
import { isHidden } from "../auth/rule-guard.ts";
import { bytesOf } from "../protocol/key-bytes.ts";
import type { KeyValue, WatchEvent } from "../protocol/messages.ts";
import { isWrite, type KeyChange, pastChangesOf } from "../store/key-changes.ts";
import type { Store } from "../store/store.ts";

/** A change to one key, shared by any number of watches. */
export interface KeyEvent {
  readonly key: Key;
  readonly revision: number;
  readonly isDeletion: boolean;
  readonly event: WatchEvent;
  /** The part that an ACL hides. A hidden `event` has no value, and must not be sent. */
  readonly hidden: "event" | "before" | undefined;
  /** The previous value; undefined if there was none. */
  readonly before: () => KeyValue | undefined;
  /** What `before` is made from. */
  readonly replaced: Value | undefined;
  /** Whether `before` was called, and so will not read the disk again. */
  isRead: boolean;
}

/**
 * The events of a transaction for the keys at or below a path, in order; undefined if the events or
 * the previous values are unknown.
 */
export function eventsOf(
  store: Store,
  entry: HistoryEntry,
  within: string,
): readonly KeyEvent[] | undefined {
  const { index: revision, transaction } = entry;
  const changes = clientsChanges(store, transaction, within);
  const shown = changes?.length === 0 ? 0 : store.revisionOf(entry);
  if (changes === undefined || shown === undefined) return undefined;
  if (transaction.origin !== store.node.place.cluster) {
    const isTorn = ({ change }: KeyChange): boolean =>
      store.tree.copies.tornAt(change.path, false, revision - 1) !== undefined;
    if (changes.some(isGap)) return undefined;
    const isCopy = transaction.index === 0;
    if (isCopy && (changes.some(isTorn) || hidesWrites(store, transaction, within)))
      return undefined;
  }
  const events: KeyEvent[] = [];
  // As in etcd, `prev_kv` is from the previous revision, even if a transaction changes its key
  // twice.
  const formers = new Map(changes.toReversed().map(({ key, before }) => [key, before]));
  for (const each of changes) {
    const isShown = isVisible(store, each);
    if (isShown && !isWrite(each)) continue;
    const replaced = each.before && formers.get(each.key);
    events.push(eventOf(store, each, [revision, shown], replaced, isShown));
  }
  // One request may delete many keys, and etcd reports them in key order.
  if (!events.every(({ isDeletion }) => isDeletion)) return events;
  return events.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}

/** Whether ACLs show a change. One that came and went between two writes has hidden nothing. */
function isVisible({ tree }: Store, each: KeyChange): boolean {
  if (aclPermits(tree, [], permission.read, each.change)) return true;
  return !isWrite(each) && !isHidden(tree.accessOf(each.path));
}

/** Whether the differences of a copy may hide writes at or below a path. */
function hidesWrites({ tree }: Store, copy: Transaction, within: string): boolean {
  const before = new Map<string, Stat | undefined>();
  for (const { kind, path } of copy.changes) if (kind === "created") before.set(path, undefined);
  for (const { path, stat } of copy.replaced ?? []) if (!before.has(path)) before.set(path, stat);
  const isAbsent = (before.has(within) ? before.get(within) : tree.stat(within)) === undefined;
  return [...skippedPaths(copy.changes, before)].some((path) => {
    const isNear = isWithin(path, within) || (isAbsent && isWithin(within, path));
    return isNear && tree.ownership(path).cluster !== undefined;
  });
}

/**
 * Whether a change skips versions. A recopied mirror receives only the last write that it missed.
 */
function isGap({ before, after, change }: KeyChange): boolean {
  // An eventual zone has no single version counter.
  if (after === undefined || change.stamp !== undefined) return false;
  return before === undefined ? after.stat.version > 0 : skipsWrites(before.stat, after.stat);
}

function eventOf(
  store: Store,
  { key, before, after }: KeyChange,
  [revision, shown]: readonly [number, number],
  replaced: Value | undefined,
  isShown: boolean,
): KeyEvent {
  const isDeletion = after === undefined;
  const kv =
    isDeletion || !isShown
      ? { key: bytesOf(key), mod_revision: shown }
      : store.keyValue(key, writtenAt(after, revision, before === undefined));
  let former: KeyValue | undefined;
  const event = { type: Number(isDeletion), kv };
  const made: KeyEvent = {
    replaced,
    isRead: false,
    key,
    revision,
    isDeletion,
    event,
    hidden: isShown ? (isHidden(replaced?.acl) ? "before" : undefined) : "event",
    before: () => ((made.isRead = true), (former ??= store.formerValue(key, replaced))),
  };
  return made;
}

/**
 * Assigns a value from an eventual zone the revision at which it arrived locally, because a client
 * resumes after the revision of its last event.
 */
function writtenAt(value: Value, revision: number, isNew: boolean): Value {
  const { created, modified } = revisionsOf(value.stat);
  if (modified === revision) return value;
  const revisions = { created: isNew ? revision : created, modified: revision };
  return { ...value, stat: { ...value.stat, revisions } };
}

/** Undefined for the steps of a restore. */
const clientsChanges: typeof pastChangesOf = (place, transaction, within) => {
  return isSwitch(transaction, place.root) ? undefined : pastChangesOf(place, transaction, within);
};
