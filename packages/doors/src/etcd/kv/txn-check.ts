import { hasKey, type Key, type KeyRange } from "@meridian/tree";
import { keyOf } from "../protocol/key-bytes.ts";
import type {
  DeleteRangeRequest,
  PutRequest,
  RequestOperation,
  TxnRequest,
} from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import { numberOf } from "../protocol/integers.ts";
import { checkRange, onlyKey } from "./range.ts";

/**
 * Maximum number of compares per transaction, and of operations per branch. A nested
 * transaction has what those around it leave.
 */
const operationsMax = 128;
/** Maximum product of the puts and deletes in nested transactions. Each pair is compared. */
const pairsMax = 1_000_000;
/** Maximum size of a put: etcd's default for `--max-request-bytes`. */
const putBytesMax = 1536 * 1024;

/**
 * Validates a put request as etcd does.
 * @throws {EtcdError}
 */
export function checkPut(request: PutRequest): void {
  const { key, value, lease, ignore_value: keepsValue, ignore_lease: keepsLease } = request;
  if (key.byteLength === 0) throw refusal("emptyKey");
  if (keepsValue === true && value.byteLength > 0) throw refusal("valueProvided");
  if (keepsLease === true && numberOf(lease) !== 0) throw refusal("leaseProvided");
  if (key.byteLength + value.byteLength > putBytesMax) throw refusal("requestTooLarge");
}

/**
 * Validates a delete request as etcd does.
 * @throws {EtcdError}
 */
export function checkDelete({ key }: DeleteRangeRequest): void {
  if (key.byteLength === 0) throw refusal("emptyKey");
}

/** Checks that a transaction writes each key at most once. @throws {EtcdError} */
export function checkTxn(request: TxnRequest): void {
  const counts = { puts: 0, deletes: 0 };
  checkOperations(request, operationsMax, counts);
  if (counts.puts * counts.deletes > pairsMax) throw refusal("tooManyOperations");
  checkWrites(request.success);
  checkWrites(request.failure);
}

function checkOperations(
  { compare, success, failure }: TxnRequest,
  left: number,
  counts: { puts: number; deletes: number },
): void {
  const most = Math.max(compare.length, success.length, failure.length);
  if (most > left) throw refusal("tooManyOperations");
  for (const { key } of compare) if (key.byteLength === 0) throw refusal("emptyKey");
  for (const operation of [...success, ...failure]) {
    const { request_range: range, request_put: put, request_delete_range: remove } = operation;
    if (put) counts.puts += 1;
    else if (remove) counts.deletes += 1;
    if (range) checkRange(range);
    else if (put) checkPut(put);
    else if (remove) checkDelete(remove);
    else if (operation.request_txn) checkOperations(operation.request_txn, left - most, counts);
    else throw refusal("keyNotFound");
  }
}

/** Keys that a branch puts, and ranges that it deletes. */
class BranchWrites {
  readonly puts: Set<Key> = new Set();
  readonly deletes: KeyRange[] = [];

  /**
   * Records the keys of puts.
   * @throws {EtcdError} if a key has already been put or deleted.
   */
  put(keys: readonly Key[]): void {
    const isWritten = (key: Key): boolean => {
      return this.puts.has(key) || this.deletes.some((range) => hasKey(range, key));
    };
    if (keys.some(isWritten)) throw refusal("duplicateKey");
    for (const key of keys) this.puts.add(key);
  }
}

function checkWrites(operations: readonly RequestOperation[]): BranchWrites {
  const writes = new BranchWrites();
  for (const { request_delete_range: remove } of operations) {
    if (!remove) continue;
    const from = keyOf(remove.key);
    const to = keyOf(remove.range_end);
    // An end of "\0" normally means no upper bound, but etcd takes it literally in this check.
    writes.deletes.push(to === "" ? onlyKey(from) : { from, to });
  }
  for (const { request_txn: txn } of operations) {
    if (!txn) continue;
    // Only one branch runs, so both may write the same key.
    const branches = [checkWrites(txn.success), checkWrites(txn.failure)];
    writes.put([...new Set(branches.flatMap(({ puts }) => [...puts]))]);
    writes.deletes.push(...branches.flatMap(({ deletes }) => deletes));
  }
  for (const { request_put: put } of operations) if (put) writes.put([keyOf(put.key)]);
  return writes;
}
