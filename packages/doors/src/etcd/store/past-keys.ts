import {
  dataLengthOf,
  directoryOf,
  hasKey,
  isOneKey,
  type Key,
  type KeyRange,
  leasedIn,
  pathOf,
  SortedNodes,
  type Transaction,
  type Tree,
  type Value,
} from "@meridian/tree";
import { refusal } from "../protocol/status.ts";
import type { Need, Steps } from "../server/turns.ts";
import { isWrite, type KeyChange, pastChangesOf } from "./key-changes.ts";
import { type Entry, type KeyPlace, readNow, refuseTorn } from "./present-keys.ts";

/** A key that has changed since the revision being read. */
interface Former {
  /** The key. The field is named `path` because `SortedNodes` sorts by it. */
  readonly path: Key;
  /**
   * The key's value at the revision being read: undefined if absent, the value itself, or the index
   * of the transaction that replaced it.
   */
  readonly source: undefined | Value | number;
  /** Size of the value, if it is in the history. */
  readonly bytes: number;
  isPresent: boolean;
}

/** An entry whose value may still have to be read from the history. */
interface Found {
  readonly key: Key;
  value: Value | number;
  readonly bytes?: number;
}

/** The memory of the answer that a read belongs to. */
interface Room {
  /** Adds values that are about to be copied from the history, and returns the new need. */
  addPast(bytes: number, moreKeys: number): Need | undefined;
}

/** Minimum and maximum number of keys that one step reads from the tree. */
const stepKeys = { min: 64, max: 2_000 };
/** Number of keys counted in one step. */
const countedKeys = 10_000;

/**
 * The keys of a range at one revision, read in steps while the tree continues to change. They are
 * derived from the current keys by undoing later changes from the history. Only the changed keys
 * are retained, not their values, so the cost of the next page is proportional to its size.
 */
export class PastKeys {
  readonly revision: number;
  readonly range: KeyRange;
  readonly #place: KeyPlace;
  readonly #directory: string;
  readonly #formers = new SortedNodes<Former>();
  /** The index up to which changes are recorded in `#formers`. */
  #through: number;
  /** Number of keys from a given key onward, as counted for the last page. */
  #rest: { readonly from: Key; readonly count: number } | undefined;

  constructor(place: KeyPlace, revision: number, range: KeyRange) {
    refuseTorn(place, range, revision);
    this.revision = revision;
    this.range = range;
    this.#place = place;
    this.#directory = directoryOf(place.root, range);
    this.#through = revision;
  }

  /** The number of keys that are known to have changed since the revision. */
  get changedCount(): number {
    return this.#formers.size;
  }

  /** Overrides the value of a key that was written after the revision. Call this before reading. */
  overlay(key: Key, value: Value | undefined): void {
    if (!hasKey(this.range, key)) return;
    this.#formers.add({ path: key, source: value, bytes: 0, isPresent: true });
  }

  /**
   * The first `limit` entries starting at a key, and the total number of entries from that key
   * onward.
   * @throws {EtcdError} if the history no longer reaches back to the revision.
   */
  *read(from: Key, limit: number, room?: Room): Steps<{ entries: Entry[]; count: number }> {
    if (this.isLong(from)) yield;
    const found = yield* this.#find(from, limit);
    const count = found.length < limit ? found.length : yield* this.#count(from);
    let bytes = 0;
    for (const entry of found) bytes += entry.bytes ?? 0;
    const need = bytes > 0 && room?.addPast(bytes, found.length);
    if (need) yield need;
    return { entries: yield* this.#resolve(found), count };
  }

  /**
   * Whether a read from a key onward must wait for a turn before it begins. Its first step is not
   * always admitted: hundreds of calls go on together after one barrier, or one batch of writes.
   */
  isLong(from: Key): boolean {
    if (this.#tree.appliedIndex - this.#through > stepKeys.min) return true;
    if (this.#rest?.from === from) return this.#rest.count >= stepKeys.min;
    return !isOneKey(this.range) && this.hasAtLeast(from, stepKeys.min);
  }

  /** Whether the range has this many keys from a key onward, at the current revision. */
  hasAtLeast(from: Key, count: number): boolean {
    let left = count;
    this.#tree.values.visitKeys(
      this.#place.root,
      { from, to: this.range.to },
      () => (left -= 1) > 0,
    );
    return left <= 0;
  }

  /** Records how many keys follow a page, so that the next page need not count them. */
  noteRest(from: Key, count: number): void {
    this.#rest = { from, count };
  }

  *#find(first: Key, limit: number): Steps<Found[]> {
    const found: Found[] = [];
    for (let from: Key | undefined = first; from !== undefined && found.length < limit;) {
      if (from !== first) yield;
      yield* this.#catchUp();
      const size = Math.min(Math.max(limit - found.length, stepKeys.min), stepKeys.max);
      from = this.#findSome({ from, to: this.range.to }, size, found);
    }
    found.length = Math.min(found.length, limit);
    return found;
  }

  /** Adds about `size` entries. Returns the key to resume from, or undefined at the end. */
  #findSome(range: KeyRange, size: number, found: Found[]): Key | undefined {
    const present = readNow(this.#place, range, size);
    let last = present.length < size ? undefined : present.at(-1)?.key;
    const replaced: Found[] = [];
    this.#formers.visit(range.from, ({ path: key, source: value, bytes }) => {
      if (!hasKey(range, key) || (last !== undefined && key > last)) return false;
      if (value !== undefined && replaced.push({ key, value, bytes }) === size) last = key;
      return true;
    });
    const unchanged = present.filter(({ key }) => {
      return (last === undefined || key <= last) && this.#formers.get(key) === undefined;
    });
    const merged: Found[] = [...unchanged, ...replaced];
    if (replaced.length > 0) merged.sort((a, b) => (a.key < b.key ? -1 : 1));
    for (const entry of merged) found.push(entry);
    return last === undefined ? undefined : `${last}\0`;
  }

  *#count(from: Key): Steps<number> {
    if (this.#rest?.from === from) return this.#rest.count;
    let count = 0;
    for (let next: Key | undefined = from; next !== undefined;) {
      if (next !== from) yield;
      yield* this.#catchUp();
      const range: KeyRange = { from: next, to: this.range.to };
      let present = 0;
      let last = undefined as Key | undefined;
      this.#tree.values.visitKeys(this.#place.root, range, (key) => {
        present += 1;
        if (present === countedKeys) last = key;
        return last === undefined;
      });
      count += present;
      this.#formers.visit(next, ({ path: key, source, isPresent }) => {
        if (last !== undefined && key > last) return false;
        count += Number(source !== undefined) - Number(isPresent);
        return true;
      });
      next = last === undefined ? undefined : `${last}\0`;
    }
    return count;
  }

  /** Records all changes up to the current revision. The last step does not yield. */
  *#catchUp(): Steps<void> {
    // The first change to a key determines its former value, regardless of later changes.
    const isKnown = (): boolean => isOneKey(this.range) && this.#formers.size > 0;
    for (let isFirst = true; this.#through < this.#tree.appliedIndex; isFirst = false) {
      if (!isFirst) yield;
      if (isKnown()) return this.#notePresence();
      const part = this.#tree.values.since(this.#through, this.#directory);
      if (part === undefined) throw refusal("compacted");
      for (const { index, transaction } of part.entries) {
        const changes = pastChangesOf(this.#place, transaction, this.#directory);
        if (changes === undefined) throw refusal("compacted");
        for (const change of changes) {
          const { key, before, after } = change;
          if (isRepeated(change) || !hasKey(this.range, key)) continue;
          // A reference to a stored value keeps no page in memory.
          const source = before?.stored ? before : before && index;
          this.#note(key, source, before ? dataLengthOf(before) : 0, after !== undefined);
        }
      }
      this.#through = part.through;
    }
  }

  #notePresence(): void {
    const former = this.#formers.get(this.range.from);
    if (former !== undefined) former.isPresent = readNow(this.#place, this.range).length > 0;
  }

  #note(key: Key, source: Former["source"], bytes: number, isPresent: boolean): void {
    const former = this.#formers.get(key);
    if (former === undefined) this.#formers.add({ path: key, source, bytes, isPresent });
    // Keys that were both created and deleted since the revision, such as lock keys, use no memory.
    else if (former.source === undefined && !isPresent) this.#formers.remove(former);
    else former.isPresent = isPresent;
  }

  /** Reads the missing values from the history, in log order. */
  *#resolve(found: Found[]): Steps<Entry[]> {
    const wanted = new Map<number, Map<string, Found>>();
    for (const entry of found) {
      if (typeof entry.value !== "number") continue;
      const byPath = wanted.get(entry.value) ?? new Map<string, Found>();
      wanted.set(entry.value, byPath.set(pathOf(this.#place.root, entry.key), entry));
    }
    for (const index of [...wanted.keys()].toSorted((a, b) => a - b)) {
      if (wanted.get(index)?.size === 0) continue;
      const entries = this.#tree.values.since(index - 1, this.#directory)?.entries ?? [];
      for (const entry of entries) fill(wanted.get(entry.index), entry.transaction);
      if (wanted.get(index)?.size !== 0) throw refusal("compacted");
      yield;
    }
    return found as Entry[];
  }

  get #tree(): Tree {
    return this.#place.tree;
  }
}

/**
 * Fills in the entries of `lacking` whose values a transaction replaced, and removes them from the
 * map.
 */
function fill(lacking: Map<string, Found> | undefined, transaction: Transaction): void {
  if (lacking === undefined) return;
  const leased = leasedIn(transaction);
  for (const former of transaction.replaced ?? []) {
    const entry = lacking.get(former.path);
    // Copy the data, so that it does not retain a whole page of the history.
    if (entry !== undefined) entry.value = leased({ ...former, data: Buffer.from(former.data) });
    lacking.delete(former.path);
  }
}

/** A move repeats the leased keys, as they were before they got their former revisions. */
function isRepeated(change: KeyChange): boolean {
  return change.after?.stat.fencingToken !== change.before?.stat.fencingToken && !isWrite(change);
}
