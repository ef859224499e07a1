import {
  hasKey,
  isOfRevision,
  type Key,
  type KeyRange,
  passes,
  type ValueOperation,
} from "@meridian/tree";
import { keyOf } from "../protocol/key-bytes.ts";
import { numberOf } from "../protocol/integers.ts";
import type { Compare, PutRequest, RequestOperation, TxnRequest } from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import type { KeyVersions } from "../store/key-changes.ts";
import { countNow, readNow, visitNow } from "../store/present-keys.ts";
import { readCostOf } from "../store/read-pace.ts";
import type { Store } from "../store/store.ts";
import { isOrdered, testOf } from "./compare.ts";
import { deletionOf, expectationsOf } from "./deletion.ts";
import { checkOrder, onlyKey, rangeOfRequest } from "./range.ts";
import { putOf } from "./request.ts";

/** Maximum number of keys that a transaction compares, apart from its largest range. */
const comparedKeysMax = 50_000;
/** Comparing this many keys takes about a millisecond. */
const wideKeys = 1_000;
/** Every member reads the compared values from its disk in one step. */
const comparedBytesMax = 32 * 1024 * 1024;

/** The branch that a transaction takes, including the branches of nested transactions. */
export interface Branch {
  readonly succeeded: boolean;
  readonly operations: readonly {
    readonly operation: RequestOperation;
    /** The branch taken, if the operation is a nested transaction. */
    readonly branch: Branch | undefined;
  }[];
}

/**
 * A transaction whose compares are evaluated against local state. It serves branches that only
 * read, and writes that the log cannot decide; see `loggedSteps`. `operations` starts with checks
 * on the keys that the compares read, so the writes commit only if those keys are unchanged. Range
 * reads need no checks: they run afterwards, at the revision before the commit.
 */
export class TxnDraft {
  readonly branch: Branch;
  /** The revision at which the draft was evaluated. */
  readonly seen: number;
  /**
   * Whether range reads are also checked, and therefore served at `seen`. This is needed for moved
   * keys, where no local revision immediately precedes the commit.
   */
  readonly isPinned: boolean;
  /** The predicted key changes of a pinned transaction. A recopied mirror does not report them. */
  readonly foreseen: KeyVersions[] = [];
  readonly #store: Store;
  /** Ranges that must not change before the commit. */
  readonly #read = new Map<string, KeyRange>();
  /** The keys put by the operations so far. */
  readonly #put: Key[] = [];
  readonly #writes: (readonly ValueOperation[])[] = [];

  /** @throws {EtcdError} if the branch is not valid in the local state. */
  constructor(store: Store, request: TxnRequest) {
    this.#store = store;
    this.seen = store.revision;
    this.isPinned = !store.moved.zones.isEmpty;
    // As in etcd, choose and validate all branches before running any operation.
    this.branch = this.#choose(request);
    const steps = stepsOf(this.branch);
    for (const { request_put: put, request_range: read } of steps) {
      if (put) this.#checkPut(put);
      else if (read) store.revisions.check(numberOf(read.revision));
    }
    for (const step of steps) this.#add(step);
  }

  /** Whether the transaction is read-only. */
  get isRead(): boolean {
    return this.#writes.length === 0;
  }

  /** The command's operations. Must be read in the turn in which the draft was created. */
  get operations(): readonly ValueOperation[] {
    const read = [...this.#read.values()].flatMap((range) => expectationsOf(this.#store, range));
    return [read, ...this.#writes].flat();
  }

  #choose({ compare, success, failure }: TxnRequest): Branch {
    const succeeded = compare.every((one) => this.#holds(one));
    const operations = (succeeded ? success : failure).map((operation) => {
      const { request_txn: txn } = operation;
      return { operation, branch: txn ? this.#choose(txn) : undefined };
    });
    return { succeeded, operations };
  }

  #checkPut(put: PutRequest): void {
    putOf(this.#store, put);
    const isKept = put.ignore_value === true || put.ignore_lease === true;
    const known = this.#store.tree.values.get(this.#store.pathOf(keyOf(put.key)));
    if (isKept && known === undefined) throw refusal("keyNotFound");
  }

  #holds(compare: Compare): boolean {
    const range = rangeOfRequest(compare);
    const test = testOf(compare);
    if (isOfRevision(test) && isOrdered(test)) this.#store.moved.zones.refuseOrder(range);
    this.#pin(range);
    const { jumps } = this.#store.tree;
    let holds = true;
    const count = visitNow(this.#store, range, (_, read) => {
      const value = read();
      return (holds = passes(test, value, jumps, value.stat.revisions));
    });
    return count === 0 ? passes(test, undefined, jumps) : holds;
  }

  #add({ request_range: read, request_put: put, request_delete_range: remove }: RequestOperation) {
    const store = this.#store;
    if (put) {
      if (this.isPinned) this.#foresee(put);
      this.#put.push(keyOf(put.key));
      this.#writes.push([putOf(store, put)]);
    } else if (remove) this.#remove(rangeOfRequest(remove));
    else if (read) {
      checkOrder(store, read);
      if (this.isPinned) this.#pin(rangeOfRequest(read));
    }
  }

  #remove(range: KeyRange): void {
    const store = this.#store;
    const entries = readNow(store, range, this.isPinned ? Infinity : 1);
    if (this.isPinned || entries.length === 0) {
      this.#pin(range);
      for (const { key, value: before } of entries) {
        this.#writes.push([deletionOf(store, onlyKey(key))]);
        this.foreseen.push({ key, before, after: undefined });
      }
    } else {
      this.#writes.push([deletionOf(store, range)]);
    }
    // etcd lets a transaction put a key and then delete it with an open-ended range.
    for (const key of this.#put) {
      if (hasKey(range, key)) this.#writes.push([deletionOf(store, onlyKey(key))]);
    }
  }

  /**
   * Predicts the change made by a put. The new value stays unknown, because only the key's home
   * cluster knows its revision.
   */
  #foresee(put: PutRequest): void {
    const key = keyOf(put.key);
    if (put.prev_kv === true) this.#pin(onlyKey(key));
    const before = this.#store.tree.values.get(this.#store.pathOf(key));
    this.foreseen.push({ key, before, after: undefined });
  }

  #pin(range: KeyRange): void {
    this.#read.set(`${range.from}\u0100${range.to ?? ""}`, range);
  }
}

/** The branch that the log took. Consumes `passed`, the outcomes of the compares it reached. */
export function branchOf({ success, failure }: TxnRequest, passed: Iterator<boolean>): Branch {
  const succeeded = passed.next().value === true;
  const operations = (succeeded ? success : failure).map((operation) => {
    const { request_txn: txn } = operation;
    return { operation, branch: txn ? branchOf(txn, passed) : undefined };
  });
  return { succeeded, operations };
}

/** The operations of a branch and of its nested branches, in order. */
function stepsOf({ operations }: Branch): readonly RequestOperation[] {
  return operations.flatMap(({ operation, branch }) => (branch ? stepsOf(branch) : [operation]));
}

/**
 * Rejects a transaction that compares too many keys. Compares run in one step, at every member if
 * the transaction writes. Any one range is allowed, as it is for a delete.
 * @throws {EtcdError}
 */
export function checkCompared(store: Store, request: TxnRequest): void {
  const ranges = comparedRanges(request);
  if (ranges.length === 0) return;
  let sum = 0;
  let most = 0;
  for (const range of ranges.length > 1 ? ranges : []) {
    const length = countNow(store, range, comparedKeysMax + 1);
    sum = sum + length;
    most = Math.max(most, length);
    if (sum - most > comparedKeysMax) throw refusal("tooManyOperations");
  }
  let leftBytes = comparedBytesMax;
  for (const range of comparedRanges(request, (one) => testOf(one).target === "data")) {
    visitNow(store, range, (_, value) => (leftBytes -= readCostOf(value())) >= 0);
    if (leftBytes < 0) throw refusal("tooManyOperations");
  }
}

/** Whether ranges hold so many keys that comparing them takes as long as many writes. */
export function areWide(store: Store, ranges: readonly KeyRange[]): boolean {
  let left = wideKeys;
  return ranges.some((range) => (left -= countNow(store, range, left)) <= 0);
}

/** The ranges that a transaction compares in any branch, without single keys. */
export function comparedRanges(
  { compare, success, failure }: TxnRequest,
  counts?: (one: Compare) => boolean,
): readonly KeyRange[] {
  const ranges: KeyRange[] = [];
  for (const one of compare)
    if (one.range_end.byteLength > 0 && counts?.(one) !== false) ranges.push(rangeOfRequest(one));
  for (const { request_txn: txn } of [...success, ...failure])
    if (txn) for (const range of comparedRanges(txn, counts)) ranges.push(range);
  return ranges;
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
