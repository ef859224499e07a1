import { type Change, parentOf, type Position, type Transaction, type Tree } from "@meridian/tree";
import { type Encodable, EventKind, type IWatchEvent, WatchKind } from "@meridian/wire";
import type { Sighting } from "../access/visibility.ts";
import { encodeStat } from "../codec/change-codec.ts";

/**
 * The properties that determine a watch's events. Watches with equal properties share their
 * reports.
 */
export interface WatchSubject {
  readonly path: string;
  readonly kind: number;
  readonly withData: boolean;
}

/** Whether a watch of this kind also reports everything below its path. */
export function isRecursive(kind: number): boolean {
  return kind === WatchKind.PERSISTENT_RECURSIVE || kind === WatchKind.UNSPECIFIED;
}

/** Whether this version supports the given kind of watch. */
export function isKnownKind(kind: number): boolean {
  return isRecursive(kind) || isOnce(kind) || kind === WatchKind.PERSISTENT;
}

/** Whether a watch of this kind ends with its first event. */
export function isOnce(kind: number): boolean {
  return kind === WatchKind.DATA || kind === WatchKind.CHILD || kind === WatchKind.EXISTS;
}

/** The position of a transaction. */
export function positionOf({ origin, incarnation, index }: Transaction): Position {
  return { cluster: origin, incarnation, index };
}

/**
 * The positions that a watcher has reached after a transaction. Empty in the middle of a snapshot,
 * whose position is valid only after the last part.
 */
export function reachedBy(transaction: Transaction, tree: Tree): readonly Position[] {
  const position = positionOf(transaction);
  if (position.index === 0) return [];
  if (position.cluster === tree.cluster) return [position];
  const cursor = tree.cursors().get(position.cluster);
  const isReached = cursor?.incarnation === position.incarnation && cursor.index >= position.index;
  return isReached ? [position] : [];
}

/** Selects which of a transaction's changes may produce events. */
export interface ChangeChoice {
  /** Indexes of the selected changes, in ascending order. Defaults to all changes. */
  readonly places?: readonly number[] | undefined;
  /** Returns true for znodes whose changes are omitted. By default, none are omitted. */
  readonly isHidden?: ((node: Sighting) => boolean) | undefined;
  /** Returns true for changes that may be no news to the watcher. */
  readonly maybeSeen?: ((change: Change) => boolean) | undefined;
}

/** A watch's events in one transaction. A one-shot watch fires only for the first change. */
export function eventsOf(
  subject: WatchSubject,
  transaction: Transaction,
  { places, isHidden, maybeSeen }: ChangeChoice = {},
): readonly Encodable<IWatchEvent>[] {
  const events: Encodable<IWatchEvent>[] = [];
  const position = positionOf(transaction);
  for (const place of places ?? transaction.changes.keys()) {
    const change = transaction.changes[place];
    if (change === undefined) break;
    const kind = kindFor(subject, change);
    if (kind === undefined || isOnlyOfAccess(change, transaction.index)) continue;
    if (isHidden?.(kind === EventKind.CHILDREN ? subject : change) === true) continue;
    const event = eventOf(subject, change, kind, position, place);
    const isMarked = isRestated(change, transaction.index) || maybeSeen?.(change) === true;
    events.push(isMarked ? { ...event, maybeSeen: true } : event);
    if (isOnce(subject.kind)) break;
  }
  return events;
}

function eventOf(
  subject: WatchSubject,
  change: Change,
  kind: EventKind,
  position: Position,
  place: number,
): Encodable<IWatchEvent> {
  if (kind === EventKind.CHILDREN) return { kind, path: subject.path, position, place };
  const { path, data } = change;
  if (change.kind === "deleted") return { kind, path, position, place };
  const stat = encodeStat(change.stat);
  if (!subject.withData) return { kind, path, position, place, stat };
  return { kind, path, position, place, stat, data };
}

/**
 * Whether a change carries an earlier write: a new home takes over a zone's root, or a copy brings
 * its differences in the order of the tree.
 */
function isRestated({ kind, stat, stamp }: Change, index: number): boolean {
  return stamp === undefined && (index === 0 || (kind === "changed" && stat.mzxid !== index));
}

/**
 * Whether a change only sets an ACL, or preserves a fencing token across a move. Watches do not
 * report these, because the data and its version are unchanged.
 */
function isOnlyOfAccess({ kind, stat, stamp }: Change, index: number): boolean {
  if (kind !== "changed" || stamp !== undefined) return false;
  if (stat.aversion === 0 && stat.fencingToken === undefined) return false;
  return index !== 0 && stat.mzxid !== index;
}

const nodeKinds = {
  created: EventKind.CREATED,
  changed: EventKind.CHANGED,
  deleted: EventKind.DELETED,
} as const;

/**
 * The event that a change triggers for a watch under ZooKeeper's rules; undefined if there is none.
 */
export function kindFor(watch: WatchSubject, change: Change): EventKind | undefined {
  if (isRecursive(watch.kind)) {
    const inside =
      watch.path === "/" || change.path === watch.path || change.path.startsWith(`${watch.path}/`);
    return inside ? nodeKinds[change.kind] : undefined;
  }
  if (change.path !== watch.path) {
    const children = watch.kind === WatchKind.CHILD || watch.kind === WatchKind.PERSISTENT;
    const concerns = change.kind !== "changed" && parentOf(change.path) === watch.path;
    return children && concerns ? EventKind.CHILDREN : undefined;
  }
  if (watch.kind === WatchKind.CHILD) {
    return change.kind === "deleted" ? EventKind.DELETED : undefined;
  }
  if (watch.kind === WatchKind.DATA && change.kind === "created") return undefined;
  return nodeKinds[change.kind];
}
