import { hasKey, isOneKey, type Key, type Value } from "@meridian/tree";
import { keyOf } from "../protocol/key-bytes.ts";
import { numberOf } from "../protocol/integers.ts";
import type {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOperation,
  ResponseOperation,
  TxnResponse,
} from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import type { Steps } from "../server/turns.ts";
import type { KeyVersions } from "../store/key-changes.ts";
import { PastKeys } from "../store/past-keys.ts";
import type { Store } from "../store/store.ts";
import { AnswerSize, rangeOfRequest, readRange } from "./range.ts";
import type { Branch } from "./txn.ts";

/** The outcome of a transaction. */
export interface TxnOutcome {
  /** The revision that the transaction read. */
  readonly before: number;
  /** The revision after the transaction; equal to `before` if it was read-only. */
  readonly after: number;
  /** The transaction's key changes, in order. */
  readonly changes: readonly KeyVersions[];
}

/** The response to a transaction, built from the tree's result and its history. */
export class TxnAnswer {
  readonly #store: Store;
  readonly #outcome: TxnOutcome;
  /** Each key's changes that are not yet attributed to an operation, oldest first. */
  readonly #ahead = new Map<Key, KeyVersions[]>();
  /** The keys written by the operations so far. Undefined marks a deleted key. */
  readonly #written = new Map<Key, Value | undefined>();
  /**
   * Keys that were put in another cluster, and whose individual values have not been mirrored back.
   */
  readonly #unknown: Key[] = [];
  readonly #size = new AnswerSize();

  constructor(store: Store, outcome: TxnOutcome) {
    this.#store = store;
    this.#outcome = outcome;
    for (const change of outcome.changes) {
      if (this.#ahead.get(change.key)?.push(change) === undefined)
        this.#ahead.set(change.key, [change]);
    }
  }

  /** Builds the response. @throws {EtcdError} */
  *build(branch: Branch): Steps<TxnResponse> {
    return { ...(yield* this.#txn(branch)), header: this.#store.header(this.#outcome.after) };
  }

  *#txn({ succeeded, operations }: Branch): Steps<TxnResponse> {
    const responses: ResponseOperation[] = [];
    for (const { operation, branch } of operations) {
      const txn = branch && { response_txn: yield* this.#txn(branch) };
      responses.push(txn ?? (yield* this.#operation(operation)));
    }
    // etcd leaves the header of a nested transaction empty.
    return { header: { revision: 0 }, succeeded, responses };
  }

  *#operation(operation: RequestOperation): Steps<ResponseOperation> {
    const { request_range: range, request_put: put, request_delete_range: remove } = operation;
    if (range) return yield* this.#range(range);
    return put ? this.#put(put) : yield* this.#remove(remove as DeleteRangeRequest);
  }

  *#range(request: RangeRequest): Steps<ResponseOperation> {
    const at = numberOf(request.revision);
    const keys = new PastKeys(
      this.#store,
      at > 0 ? this.#store.revisions.upTo(at) : this.#outcome.before,
      rangeOfRequest(request),
    );
    if (this.#unknown.some((key) => hasKey(keys.range, key))) throw refusal("timeout");
    if (at <= 0) for (const [key, value] of this.#written) keys.overlay(key, value);
    const found = yield* readRange(this.#store, request, keys, this.#size);
    if (found.count > 1) yield;
    return { response_range: { header: this.#header, ...found } };
  }

  #put({ key: bytes, prev_kv: wantsBefore }: PutRequest): ResponseOperation {
    const key = keyOf(bytes);
    const { before, after } = this.#ahead.get(key)?.shift() ?? {};
    this.#written.set(key, after);
    if (after === undefined) this.#unknown.push(key);
    const prev_kv = wantsBefore === true ? this.#store.formerValue(key, before) : undefined;
    return { response_put: { header: this.#header, prev_kv } };
  }

  *#remove(request: DeleteRangeRequest): Steps<ResponseOperation> {
    const range = rangeOfRequest(request);
    const deleted: KeyVersions[] = [];
    for (const key of isOneKey(range) ? [range.from] : this.#ahead.keys()) {
      const changes = this.#ahead.get(key) ?? [];
      const [next] = changes;
      if (next === undefined || next.after !== undefined || !hasKey(range, key)) continue;
      deleted.push(next);
      changes.shift();
      this.#written.set(key, undefined);
    }
    const prev_kvs = request.prev_kv === true ? yield* this.#store.formerValues(deleted) : [];
    return { response_delete_range: { header: this.#header, deleted: deleted.length, prev_kvs } };
  }

  get #header(): { readonly revision: number } {
    const { before, after } = this.#outcome;
    return { revision: this.#store.revisions.inHeader(this.#written.size > 0 ? after : before) };
  }
}
