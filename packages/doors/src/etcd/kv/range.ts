import { largeAnswerBytes, largeMessageBytes } from "@meridian/transport";
import { dataLengthOf, type Key, type KeyRange, type Value } from "@meridian/tree";
import { keyOf } from "../protocol/key-bytes.ts";
import { numberOf } from "../protocol/integers.ts";
import type { KeyValue, RangeRequest } from "../protocol/messages.ts";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import { keyHeapBytes } from "../server/large-values.ts";
import type { Need, Steps } from "../server/turns.ts";
import type { PastKeys } from "../store/past-keys.ts";
import type { Entry } from "../store/present-keys.ts";
import { readInSteps } from "../store/read-pace.ts";
import type { Store } from "../store/store.ts";

/** The result of a range request. */
export interface Found {
  readonly kvs: readonly KeyValue[];
  readonly more: boolean;
  /** Total number of keys in the range. */
  readonly count: number;
}

/** The field of a request with which the door itself takes each value, perhaps unread. */
export const onValue: unique symbol = Symbol("onValue");

/** The largest message that etcd sends. */
const answerBytesMax = 2 ** 31;
/** Memory overhead of a key in a response, in addition to its bytes. */
const keyOverheadBytes = 1024;
/** Number of keys from which counting a range is work worth avoiding. */
const stepKeys = 2_000;

/** Limits the size of the response to one request. */
export class AnswerSize {
  #bytes = 0;
  #keys = 0;
  #copiedBytes = 0;
  #pastBytes = 0;

  /** The memory for the keys so far and for `moreKeys`; undefined while the response is small. */
  need(moreKeys: number): Need | undefined {
    const heapBytes = (this.#keys + moreKeys) * keyHeapBytes + this.#pastBytes;
    const copiedBytes = this.#copiedBytes;
    return heapBytes + copiedBytes < largeAnswerBytes ? undefined : { heapBytes, copiedBytes };
  }

  /** Adds values that the tree does not share with the response, and returns `need`. */
  addPast(bytes: number, moreKeys: number): Need | undefined {
    this.#pastBytes += bytes;
    return this.need(moreKeys);
  }

  /**
   * Adds a key to the total size.
   * @throws {EtcdError} if the response grows too large.
   */
  add({ key, value }: Entry, isKeyOnly: boolean): void {
    const bytes = isKeyOnly ? 0 : dataLengthOf(value);
    // A read of one value never waits. Its answer is charged as unread output.
    const isFree = bytes >= largeMessageBytes && (value.stored === undefined || this.#keys === 0);
    this.#keys += 1;
    this.#copiedBytes += key.length + (isFree ? 0 : bytes);
    this.#bytes += keyOverheadBytes + key.length + bytes;
    if (this.#bytes <= answerBytesMax) return;
    const message = "meridian: the response would exceed 2 GiB; read in pages with `limit`";
    throw new EtcdError(StatusCode.RESOURCE_EXHAUSTED, message, { meridianCode: "TOO_LARGE" });
  }
}

/** The key range of a request, or undefined if it names a single key. */
function rangeOf(key: Uint8Array, rangeEnd: Uint8Array): KeyRange | undefined {
  if (rangeEnd.byteLength === 0) return undefined;
  const isOpen = rangeEnd.byteLength === 1 && rangeEnd[0] === 0;
  return { from: keyOf(key), to: isOpen ? undefined : keyOf(rangeEnd) };
}

/** The range that contains exactly one key. */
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
export function intersection(one: KeyRange, other: KeyRange): KeyRange {
  const ends = [one.to, other.to].filter((to) => to !== undefined).toSorted();
  return { from: one.from > other.from ? one.from : other.from, to: ends[0] };
}

/** etcd's sort targets CREATE, MOD and VALUE. */
const byCreation = 2;
const byModification = 3;
const byValue = 4;

/**
 * Rejects sorting or filtering by revision on keys that have moved to another cluster. A read of
 * the current keys outside a transaction (`isAlone`) may use create revisions, as long as they are
 * all distinct.
 * @throws {EtcdError}
 */
export function checkOrder(store: Store, request: RangeRequest, isAlone: boolean = false): void {
  const { sort_target: target, min_mod_revision, max_mod_revision, revision } = request;
  if (store.moved.zones.isEmpty && target !== byCreation) return;
  if (target !== byCreation && target !== byModification && testsOf(store, request).length === 0)
    return;
  const isByCreation =
    target !== byModification &&
    [min_mod_revision, max_mod_revision, revision].every((each) => numberOf(each) === 0);
  if (isAlone && isByCreation) store.moved.zones.refuseTies(rangeOfRequest(request));
  else store.moved.zones.refuseOrder(rangeOfRequest(request));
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

/**
 * Validates a request for a streamed range as etcd does.
 * @throws {EtcdError}
 */
export function checkStreamedRange(request: RangeRequest): void {
  checkRange(request);
  const { sort_order: order = 0, sort_target: target = 0 } = request;
  const lacks = (what: string): EtcdError =>
    new EtcdError(StatusCode.UNIMPLEMENTED, `RangeStream does not support ${what}`);
  if (order === 2 || (order === 1 && target !== 0)) throw lacks("custom sort orders");
  const { min_mod_revision, max_mod_revision, min_create_revision, max_create_revision } = request;
  const bounds = [min_mod_revision, max_mod_revision, min_create_revision, max_create_revision];
  if (bounds.some((bound) => numberOf(bound) !== 0)) throw lacks("revision filters");
}

/** Reads a range and applies the request's filters, sort order and limit. @throws {EtcdError} */
export function* readRange(
  store: Store,
  request: RangeRequest & { readonly [onValue]?: (value: Value) => void },
  keys: PastKeys,
  size: AnswerSize = new AnswerSize(),
): Steps<Found> {
  const { entries, more, count } = yield* select(store, request, keys, size);
  const isKeyOnly = request.keys_only === true;
  for (const entry of entries) size.add(entry, isKeyOnly);
  const need = size.need(0);
  if (need !== undefined) yield need;
  const kvs: KeyValue[] = [];
  const valueOf = ({ value }: Entry) => (isKeyOnly ? undefined : value);
  yield* readInSteps(entries, valueOf, ({ key, value }) => {
    kvs.push(store.keyValue(key, value, isKeyOnly));
    request[onValue]?.(value);
  });
  return { kvs, more, count };
}

/** Counts the keys that a read will hold, and waits for their memory. */
export function* makeRoom(keys: PastKeys, from: Key, limit: number, size: AnswerSize): Steps<void> {
  if (size.need(limit) === undefined) return;
  if (keys.isLong(from)) yield;
  // Counting a long range is work too, which a read that is refused in the end should not cost.
  const bound = limit > stepKeys && keys.hasAtLeast(from, stepKeys) ? size.need(limit) : undefined;
  if (bound !== undefined) yield { ...bound, isBound: true };
  const { count } = yield* keys.read(from, 0);
  keys.noteRest(from, count);
  const need = size.need(Math.min(count, limit));
  if ((need ?? bound) !== undefined) yield need ?? { heapBytes: 0, copiedBytes: 0 };
}

function* select(store: Store, request: RangeRequest, keys: PastKeys, size: AnswerSize) {
  const { sort_order: order = 0, sort_target: target = 0 } = request;
  const from = keyOf(request.key);
  const limit = numberOf(request.limit);
  const tests = testsOf(store, request);
  if (request.count_only === true) return { ...(yield* keys.read(from, 0)), more: false };
  const isByKey = target === 0 && order !== 2;
  // As in etcd, a sort target without a sort order sorts only the returned page.
  const isWhole = limit <= 0 || (order !== 0 && !isByKey) || tests.length > 0;
  const wanted = isWhole ? Infinity : limit + 1;
  if (request.range_end.byteLength > 0) yield* makeRoom(keys, from, wanted, size);
  const { entries: all, count } = yield* keys.read(from, wanted, size);
  const entries = all.filter(({ value }) => tests.every((test) => test(value)));
  const last = isWhole ? undefined : entries[limit - 1];
  if (last !== undefined) keys.noteRest(`${last.key}\0`, count - limit);
  if (!isByKey) yield* sort(store, entries, request, size);
  const more = limit > 0 && entries.length > limit;
  return { entries: more ? entries.slice(0, limit) : entries, more, count };
}

function* sort(store: Store, entries: Entry[], by: RangeRequest, size: AnswerSize): Steps<void> {
  if (by.sort_target === byValue) yield* load(entries, size);
  entries.sort(comparison(store, by.sort_target ?? 0, by.sort_order === 2));
}

/** Reads the values that are on disk, so that a sort does not read each many times. */
function* load(entries: Entry[], size: AnswerSize): Steps<void> {
  const bytes = entries.reduce((sum, { value }) => sum + (value.stored?.byteLength ?? 0), 0);
  if (bytes > 0) yield size.addPast(bytes, entries.length);
  const copy = ({ key, value }: Entry): void => void entries.push({ key, value: { ...value } });
  yield* readInSteps(entries.splice(0), ({ value }) => value, copy);
}

function testsOf(store: Store, request: RangeRequest): ((value: Value) => boolean)[] {
  const [minMod, maxMod] = [request.min_mod_revision, request.max_mod_revision].map(numberOf);
  const [minMade, maxMade] = [request.min_create_revision, request.max_create_revision].map(
    numberOf,
  );
  const tests: ((value: Value) => boolean)[] = [];
  if (maxMod) tests.push(({ stat }) => store.modifiedOf(stat) <= maxMod);
  if (minMod) tests.push(({ stat }) => store.modifiedOf(stat) >= minMod);
  if (maxMade) tests.push(({ stat }) => store.createdOf(stat) <= maxMade);
  if (minMade) tests.push(({ stat }) => store.createdOf(stat) >= minMade);
  return tests;
}

function comparison(
  store: Store,
  target: number,
  isDescending: boolean,
): (a: Entry, b: Entry) => number {
  const sign = isDescending ? -1 : 1;
  const compare = comparisons[target] ?? byKey;
  return (a, b) => sign * compare(a, b, store);
}

const byKey = (a: Entry, b: Entry): number => (a.key < b.key ? -1 : Number(a.key > b.key));

/** Comparators, indexed by etcd's sort target. */
const comparisons: readonly ((a: Entry, b: Entry, store: Store) => number)[] = [
  byKey,
  (a, b) => a.value.stat.version - b.value.stat.version,
  (a, b, store) => store.createdOf(a.value.stat) - store.createdOf(b.value.stat),
  (a, b, store) => store.modifiedOf(a.value.stat) - store.modifiedOf(b.value.stat),
  (a, b) => Buffer.compare(a.value.data, b.value.data),
];
