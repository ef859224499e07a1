import type { Value } from "@meridian/tree";
import { type Key, keyOf } from "../keys/key-path.ts";
import { spansOf } from "../keys/key-spans.ts";
import { type KeyRange, visitKeys } from "../keys/key-walk.ts";
import { numberOf } from "../protocol/integers.ts";
import type { RangeRequest } from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import type { Store } from "../store/store.ts";

/** A key with its value. */
export interface Entry {
  readonly key: Key;
  readonly value: Value;
}

/** What a range request found. */
export interface Found {
  readonly entries: readonly Entry[];
  readonly more: boolean;
  /** Number of all keys in the range. */
  readonly count: number;
}

/** Reads entries of a range in the order of their keys, and counts them all. */
export type ReadRange = (range: KeyRange, limit: number) => Omit<Found, "more">;

/** The key range of a request, or undefined if it names a single key. */
export function rangeOf(key: Uint8Array, rangeEnd: Uint8Array): KeyRange | undefined {
  if (rangeEnd.byteLength === 0) return undefined;
  const isOpen = rangeEnd.byteLength === 1 && rangeEnd[0] === 0;
  return { from: keyOf(key), to: isOpen ? undefined : keyOf(rangeEnd) };
}

/** Range of a single key. */
export function onlyKey(key: Key): KeyRange {
  return { from: key, to: `${key}\0` };
}

/** The key range of a request, including a request for a single key. */
export function rangeOfRequest({
  key,
  range_end: rangeEnd,
}: Pick<RangeRequest, "key" | "range_end">): KeyRange {
  return rangeOf(key, rangeEnd) ?? onlyKey(keyOf(key));
}

/** The intersection of two overlapping ranges. */
export function overlap(one: KeyRange, other: KeyRange): KeyRange {
  const ends = [one.to, other.to].filter((to) => to !== undefined).toSorted();
  return { from: one.from > other.from ? one.from : other.from, to: ends[0] };
}

/** etcd's sort targets CREATE and MOD. */
const revisionTargets = [2, 3];

/**
 * Rejects sorting or filtering by revision on keys that have moved.
 * @throws {EtcdError}
 */
export function checkOrder(store: Store, request: RangeRequest): void {
  if (store.moved.zones.isEmpty) return;
  const isOrdered = revisionTargets.includes(request.sort_target ?? 0);
  if (isOrdered || testsOf(request).length > 0) {
    store.moved.zones.refuseOrder(rangeOfRequest(request));
  }
}

/**
 * Validates a range request as etcd does.
 * @throws {EtcdError}
 */
export function checkRange({ key, sort_order = 0, sort_target = 0 }: RangeRequest): void {
  if (key.byteLength === 0) throw refusal("emptyKey");
  const isKnown = sort_order >= 0 && sort_order <= 2 && sort_target >= 0 && sort_target <= 4;
  if (!isKnown) throw refusal("invalidSort");
}

/** Reads a range and applies the request's filters, sort order and limit. */
export function select(request: RangeRequest, read: ReadRange): Found {
  const { key, range_end: rangeEnd, sort_order: order = 0, sort_target: target = 0 } = request;
  const limit = numberOf(request.limit);
  const range = rangeOfRequest({ key, range_end: rangeEnd });
  const tests = testsOf(request);
  if (request.count_only === true) return { entries: [], more: false, count: read(range, 0).count };
  const isWhole = limit <= 0 || order !== 0 || tests.length > 0;
  const found = read(range, isWhole ? Infinity : limit + 1);
  let entries = [...found.entries];
  for (const test of tests) entries = entries.filter(({ value }) => test(value));
  if (order !== 0 || target !== 0) entries.sort(comparison(target, order === 2));
  const more = limit > 0 && entries.length > limit;
  return { entries: more ? entries.slice(0, limit) : entries, more, count: found.count };
}

function testsOf(request: RangeRequest): ((value: Value) => boolean)[] {
  const [minMod, maxMod] = [request.min_mod_revision, request.max_mod_revision].map(numberOf);
  const [minMade, maxMade] = [request.min_create_revision, request.max_create_revision].map(
    numberOf,
  );
  const tests: ((value: Value) => boolean)[] = [];
  if (maxMod) tests.push(({ stat }) => stat.mzxid <= maxMod);
  if (minMod) tests.push(({ stat }) => stat.mzxid >= minMod);
  if (maxMade) tests.push(({ stat }) => stat.czxid <= maxMade);
  if (minMade) tests.push(({ stat }) => stat.czxid >= minMade);
  return tests;
}

function comparison(target: number, isDescending: boolean): (a: Entry, b: Entry) => number {
  const sign = isDescending ? -1 : 1;
  const compare = comparisons[target] ?? byKey;
  return (a, b) => sign * compare(a, b);
}

const byKey = (a: Entry, b: Entry): number => (a.key < b.key ? -1 : Number(a.key > b.key));

/** Comparators, indexed by etcd's sort target. */
const comparisons = [
  byKey,
  (a: Entry, b: Entry): number => a.value.stat.version - b.value.stat.version,
  (a: Entry, b: Entry): number => a.value.stat.czxid - b.value.stat.czxid,
  (a: Entry, b: Entry): number => a.value.stat.mzxid - b.value.stat.mzxid,
  (a: Entry, b: Entry): number => Buffer.compare(a.value.data, b.value.data),
];

/** Returns a reader for the current state. */
export function readNow(store: Store): ReadRange {
  const { tree, root } = store;
  const { values } = tree;
  return (range, limit) => {
    if (range.to === `${range.from}\0`) {
      const value = values.get(store.pathOf(range.from));
      const entries = value === undefined ? [] : [{ key: range.from, value }];
      return { entries: limit === 0 ? [] : entries, count: entries.length };
    }
    const entries: Entry[] = [];
    let isCut = limit === 0;
    if (!isCut) {
      visitKeys(values, root, range, (key, value) => {
        isCut = entries.push({ key, value }) >= limit;
        return !isCut;
      });
    }
    return { entries, count: isCut ? countOf(store, range) : entries.length };
  };
}

/** Reads the state at an earlier revision. */
export function readAt(store: Store, revision: number): ReadRange {
  const { former, root, tree } = store;
  return (range, limit) => {
    const entries: Entry[] = [];
    const changed = new Set<Key>();
    for (const path of former.changedSince(revision)) {
      const key = store.keyAt(path);
      if (key === undefined || key < range.from || (range.to && key >= range.to)) continue;
      changed.add(key);
      const value = former.at(path, revision)?.value;
      if (value !== undefined) entries.push({ key, value });
    }
    // A value on the disk may have turned out to be lost.
    if (revision < former.floor) throw refusal("compacted");
    visitKeys(tree.values, root, range, (key, value) => {
      if (!changed.has(key)) entries.push({ key, value });
      return true;
    });
    if (changed.size > 0) entries.sort(byKey);
    return {
      entries: limit === Infinity ? entries : entries.slice(0, limit),
      count: entries.length,
    };
  };
}

function countOf(store: Store, range: KeyRange): number {
  const { tree, root } = store;
  const { spans, isExact } = spansOf(tree.values, root, range);
  if (isExact) return tree.values.census(spans).count;
  let count = 0;
  visitKeys(tree.values, root, range, () => (count += 1) > 0);
  return count;
}
