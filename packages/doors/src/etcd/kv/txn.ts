import type { Value, ValueOperation } from "@meridian/tree";
import { type Key, keyOf } from "../keys/key-path.ts";
import { spansOf } from "../keys/key-spans.ts";
import type { KeyRange } from "../keys/key-walk.ts";
import { numberOf } from "../protocol/integers.ts";
import type {
  Compare,
  DeleteRangeRequest,
  KeyValue,
  PutRequest,
  RangeRequest,
  RequestOperation,
  ResponseOperation,
  TxnRequest,
  TxnResponse,
} from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import { leaseOf } from "../store/lease-id.ts";
import type { Store } from "../store/store.ts";
import { holds, isOrdered } from "./compare.ts";
import {
  checkOrder,
  type Entry,
  onlyKey,
  rangeOf,
  rangeOfRequest,
  readAt,
  readNow,
  type ReadRange,
  select,
} from "./range.ts";
import { checkRevision, putOf } from "./request.ts";

/** Placeholder for the transaction's revision, which is unknown until it commits. */
const pending = Number.MAX_SAFE_INTEGER;

/** Builds a response once the transaction's revision is known. */
type Answer<T> = (revision: number) => T;

/** The branch that a transaction takes, including the branches of nested transactions. */
interface Branch {
  readonly succeeded: boolean;
  readonly operations: readonly {
    readonly operation: RequestOperation;
    /** The branch taken, if the operation is a nested transaction. */
    readonly branch: Branch | undefined;
  }[];
}

/**
 * A transaction evaluated optimistically against local state. `operations` starts with checks of
 * the read set, so the writes commit only if it is unchanged.
 */
export class TxnDraft {
  readonly #store: Store;
  readonly #read: ReadRange;
  readonly #seen: number;
  readonly #expected: ValueOperation[] = [];
  readonly #writes: ValueOperation[] = [];
  /** The transaction's writes so far. Undefined marks a deleted key. */
  readonly #written = new Map<Key, Value | undefined>();
  readonly #answer: Answer<TxnResponse>;

  constructor(store: Store, request: TxnRequest) {
    this.#store = store;
    this.#seen = store.revision;
    const read = readNow(store);
    this.#read = (range, limit) => this.#overlay(range, limit, read);
    // As in etcd, choose and validate all branches before running any operation.
    const branch = this.#choose(request);
    this.#checkPuts(branch);
    this.#checkRanges(branch);
    this.#answer = this.#txn(branch);
  }

  /** Whether the transaction is read-only. */
  get isRead(): boolean {
    return this.#writes.length === 0;
  }

  get operations(): readonly ValueOperation[] {
    return [...this.#expected, ...this.#writes];
  }

  /** Builds the response for the given revision. */
  answer(revision: number): TxnResponse {
    return { ...this.#answer(revision), header: this.#store.header(revision) };
  }

  #choose({ compare, success, failure }: TxnRequest): Branch {
    const succeeded = compare.every((one) => this.#holds(one));
    const operations = (succeeded ? success : failure).map((operation) => {
      const { request_txn: txn } = operation;
      return { operation, branch: txn ? this.#choose(txn) : undefined };
    });
    return { succeeded, operations };
  }

  #checkPuts({ operations }: Branch): void {
    for (const { operation, branch } of operations) {
      if (branch !== undefined) this.#checkPuts(branch);
      const { request_put: put } = operation;
      if (!put) continue;
      const isKept = put.ignore_value === true || put.ignore_lease === true;
      const { tree } = this.#store;
      const { path, owner = 0 } = putOf(this.#store, put);
      if (isKept && tree.values.get(path) === undefined) throw refusal("keyNotFound");
      if (owner !== 0 && tree.session(owner) === undefined) throw refusal("leaseNotFound");
    }
  }

  #checkRanges({ operations }: Branch): void {
    for (const { operation, branch } of operations) {
      if (branch !== undefined) this.#checkRanges(branch);
      const { request_range: range } = operation;
      if (!range) continue;
      checkRevision(this.#store, numberOf(range.revision), this.#seen);
      checkOrder(this.#store, range);
    }
  }

  #txn({ succeeded, operations }: Branch): Answer<TxnResponse> {
    const answers = operations.map(({ operation, branch }): Answer<ResponseOperation> => {
      if (branch === undefined) return this.#operation(operation);
      const answer = this.#txn(branch);
      return (revision) => ({ response_txn: answer(revision) });
    });
    return (revision) => {
      const responses = answers.map((answer) => answer(revision));
      // etcd leaves the header of a nested transaction empty.
      return { header: { revision: 0 }, succeeded, responses };
    };
  }

  #holds(compare: Compare): boolean {
    const range = rangeOf(compare.key, compare.range_end);
    if (isOrdered(compare)) this.#store.moved.zones.refuseOrder(rangeOfRequest(compare));
    const { entries } = this.#look(range ?? onlyKey(keyOf(compare.key)), Infinity);
    const lease = ({ stat }: Value): bigint => this.#leaseOf(stat.ephemeralOwner);
    if (range === undefined) return holds(compare, entries[0]?.value, lease);
    if (entries.length === 0) return holds(compare, undefined, lease);
    return entries.every(({ value }) => holds(compare, value, lease));
  }

  #leaseOf(owner: number): bigint {
    const session = this.#store.tree.session(owner);
    return (session && leaseOf(session)?.id) ?? BigInt(owner);
  }

  #operation(operation: RequestOperation): Answer<ResponseOperation> {
    const { request_range: range, request_put: put, request_delete_range: remove } = operation;
    if (range) return this.#range(range);
    return put ? this.#put(put) : this.#remove(remove as DeleteRangeRequest);
  }

  #range(request: RangeRequest): Answer<ResponseOperation> {
    const { entries, more, count } = select(request, this.#readerFor(numberOf(request.revision)));
    const isAfterWrite = !this.isRead;
    return (revision) => {
      const kvs = entries.map((entry) => this.#keyValue(entry, revision, request.keys_only));
      const header = { revision: isAfterWrite ? revision : this.#seen };
      return { response_range: { header, kvs, more, count } };
    };
  }

  /** A reader at `revision`. With 0, it sees the latest state and the transaction's own writes. */
  #readerFor(revision: number): ReadRange {
    if (revision === 0) return this.#look.bind(this);
    if (revision < this.#seen) return readAt(this.#store, revision);
    const read = readNow(this.#store);
    return (range, limit) => {
      this.#expect(range);
      return read(range, limit);
    };
  }

  #put(request: PutRequest): Answer<ResponseOperation> {
    const key = keyOf(request.key);
    const operation = putOf(this.#store, request);
    this.#writes.push(operation);
    const isFirst = !this.#written.has(key);
    const known = isFirst ? this.#store.tree.values.get(operation.path) : this.#written.get(key);
    this.#written.set(key, {
      data: operation.data ?? known?.data ?? new Uint8Array(0),
      stat: {
        ...(known?.stat ?? this.#blank()),
        ...(known === undefined ? { czxid: pending } : { version: known.stat.version + 1 }),
        mzxid: pending,
        ephemeralOwner: operation.owner ?? known?.stat.ephemeralOwner ?? 0,
      },
    });
    return (revision) => {
      const isTold = request.prev_kv === true && isFirst;
      const prev_kv = isTold ? this.#store.before(key, revision) : undefined;
      return { response_put: { header: { revision }, prev_kv } };
    };
  }

  #remove(request: DeleteRangeRequest): Answer<ResponseOperation> {
    const range = rangeOf(request.key, request.range_end) ?? onlyKey(keyOf(request.key));
    const { entries } = this.#look(range, Infinity);
    for (const { key } of entries) {
      this.#writes.push({ kind: "clear", path: this.#store.pathOf(key) });
      this.#written.set(key, undefined);
    }
    const isAfterWrite = !this.isRead;
    return (revision) => {
      const header = { revision: isAfterWrite ? revision : this.#seen };
      const kvs = request.prev_kv === true ? entries : [];
      const before = kvs.map((entry) => this.#keyValue(entry, revision));
      return { response_delete_range: { header, deleted: entries.length, prev_kvs: before } };
    };
  }

  /** Reads a range and adds it to the read set. */
  #look(range: KeyRange, limit: number): ReturnType<ReadRange> {
    this.#expect(range);
    return this.#read(range, limit);
  }

  #expect(range: KeyRange): void {
    const { tree, root } = this.#store;
    if (range.to === `${range.from}\0`) {
      const path = this.#store.pathOf(range.from);
      this.#expected.push({ kind: "expect", path, mzxid: tree.values.get(path)?.stat.mzxid ?? 0 });
    } else {
      const { spans } = spansOf(tree.values, root, range);
      this.#expected.push({ kind: "expect-spans", spans, census: tree.values.census(spans) });
    }
  }

  /** Reads a range with the transaction's own writes applied. */
  #overlay(range: KeyRange, limit: number, read: ReadRange): ReturnType<ReadRange> {
    if (this.#written.size === 0) return read(range, limit);
    const entries = read(range, Infinity).entries.filter(({ key }) => !this.#written.has(key));
    for (const [key, value] of this.#written) {
      const isInside = key >= range.from && (range.to === undefined || key < range.to);
      if (isInside && value !== undefined) entries.push({ key, value });
    }
    entries.sort((a, b) => (a.key < b.key ? -1 : 1));
    return { entries: entries.slice(0, limit), count: entries.length };
  }

  #keyValue({ key, value }: Entry, revision: number, isKeyOnly?: boolean): KeyValue {
    const known = this.#store.keyValue(key, value, isKeyOnly);
    if (known.mod_revision !== pending) return known;
    const created = known.create_revision === pending ? revision : known.create_revision;
    return { ...known, mod_revision: revision, create_revision: created };
  }

  #blank(): Value["stat"] {
    const [version, cversion, aversion, numChildren, dataLength] = [0, 0, 0, 0, 0];
    const times = { ctimeMs: 0, mtimeMs: 0, czxid: pending, mzxid: pending, pzxid: pending };
    const counts = { version, cversion, aversion, numChildren, dataLength };
    return { ...times, ...counts, ephemeralOwner: 0 };
  }
}

/** All key ranges that a transaction may touch, in either branch. */
export function rangesOf({ compare, success, failure }: TxnRequest): readonly KeyRange[] {
  const operations = [...success, ...failure].flatMap((operation): readonly KeyRange[] => {
    const { request_txn: txn, request_put: put } = operation;
    if (txn) return rangesOf(txn);
    if (put) return [onlyKey(keyOf(put.key))];
    const request = operation.request_range ?? operation.request_delete_range;
    return request ? [rangeOfRequest(request)] : [];
  });
  return [...compare.map(rangeOfRequest), ...operations];
}

/** Whether a transaction has only serializable reads, so local state may serve it. */
export function isSerializable({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].every(({ request_range: range, request_txn: txn }) => {
    return txn ? isSerializable(txn) : range?.serializable === true;
  });
}
