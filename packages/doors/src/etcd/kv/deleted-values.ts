import type { DeleteRangeRequest, TxnRequest } from "../protocol/messages.ts";
import { keyHeapBytes } from "../server/large-values.ts";
import type { Steps } from "../server/turns.ts";
import type { KeyPlace } from "../store/present-keys.ts";
import { rangeOfRequest } from "./range.ts";

/** Whether a delete may return many values. */
export function returnsRange({ prev_kv, range_end }: DeleteRangeRequest): boolean {
  return prev_kv === true && range_end.byteLength > 0;
}

/** The deletes that may return many values, in all branches of a transaction. */
export function returningDeletes({ success, failure }: TxnRequest): DeleteRangeRequest[] {
  const found: DeleteRangeRequest[] = [];
  for (const { request_delete_range: remove, request_txn: txn } of [...success, ...failure]) {
    if (txn) found.push(...returningDeletes(txn));
    else if (remove && returnsRange(remove)) found.push(remove);
  }
  return found;
}

/** Waits for the memory of `prev_kvs` before the write, while a refusal is still true. */
export function* makeRoomForDeleted(
  { root, tree }: KeyPlace,
  deletes: readonly DeleteRangeRequest[],
): Steps<void> {
  let keys = 0;
  let bytes = 0;
  for (const [at, request] of deletes.entries()) {
    if (at > 0) yield;
    tree.values.visitKeys(root, rangeOfRequest(request), (key, value) => {
      keys += 1;
      bytes += key.length + value().stat.dataLength;
      return true;
    });
  }
  yield { heapBytes: keys * keyHeapBytes, copiedBytes: bytes };
}
