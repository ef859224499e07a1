import { type KeyRange, revisionsOf } from "@meridian/tree";
import { bytesOf, keyOf } from "../protocol/key-bytes.ts";
import type { EtcdCall } from "../calls/meaning.ts";
import { type Entry, readNow, tornBy } from "../store/present-keys.ts";
import type { KeyValueService } from "../kv/kv.ts";
import { bigintOf, type Int64, numberOf } from "../protocol/integers.ts";
import type { TxnResponse } from "../protocol/messages.ts";
import { sessionOf } from "../store/lease-id.ts";
import type { Store } from "../store/store.ts";

const nothing = new Uint8Array(0);
/** A compare with result EQUAL and target CREATE. */
const createdAt = { result: 0, target: 1, range_end: nothing };

/**
 * A queue of keys under one prefix, ordered by create revision. It interoperates with the locks and
 * elections of etcd's `concurrency` package.
 */
export class TurnQueue {
  readonly #store: Store;
  readonly #kv: KeyValueService;
  readonly #range: KeyRange;
  readonly #name: string;
  readonly #call: EtcdCall;

  /** Creates a queue that reads and writes on behalf of `call`. */
  constructor(store: Store, kv: KeyValueService, name: Uint8Array, call: EtcdCall) {
    this.#call = call;
    this.#store = store;
    this.#kv = kv;
    this.#name = `${keyOf(name)}/`;
    // "0" is the character after the slash.
    this.#range = { from: this.#name, to: `${keyOf(name)}0` };
    store.moved.zones.refuseOrder(this.#range);
  }

  /** The queue key for a lease. */
  keyFor(lease: Int64 | undefined): Buffer {
    return bytesOf(this.#name + bigintOf(lease).toString(16));
  }

  /** Enqueues a key for the lease, unless one exists. Returns the key's create revision. */
  async enter(lease: Int64 | undefined, value: Uint8Array): Promise<number> {
    const key = this.keyFor(lease);
    const put = { key, value, ...(lease !== undefined && { lease }) };
    const range = { key, range_end: nothing };
    const answer = await this.#kv.txn(
      {
        compare: [{ ...createdAt, key, target_union: "create_revision", create_revision: 0 }],
        success: [{ request_put: put }],
        failure: [{ request_range: range }],
      },
      this.#call,
    );
    const found = answer.responses[0]?.response_range?.kvs[0];
    return found?.create_revision ?? answer.header.revision;
  }

  /** Updates a queue key if it still has the create revision `created`. */
  async write(
    key: Uint8Array,
    created: Int64 | undefined,
    value: Uint8Array,
  ): Promise<TxnResponse> {
    const create_revision = numberOf(created);
    return this.#kv.txn(
      {
        compare: [{ ...createdAt, key, target_union: "create_revision", create_revision }],
        success: [{ request_put: { key, value, ignore_lease: true } }],
        failure: [],
      },
      this.#call,
    );
  }

  /** Deletes a queue key if it still has the create revision `created`. */
  async leave(key: Uint8Array, created: number): Promise<TxnResponse> {
    return this.#kv.txn(
      {
        compare: [{ ...createdAt, key, target_union: "create_revision", create_revision: created }],
        success: [{ request_delete_range: { key, range_end: nothing } }],
        failure: [],
      },
      this.#call,
    );
  }

  /** The entry at the head of the queue. */
  first(): Entry | undefined {
    const entries = readNow(this.#store, this.#range);
    return entries.toSorted((a, b) => createdOf(a) - createdOf(b))[0];
  }

  /**
   * Waits until no earlier key remains or the lease ends. If the caller disconnects, leaves the
   * queue and rejects.
   */
  async turn(lease: Int64 | undefined, created: number): Promise<void> {
    const { signal } = this.#call.request.caller;
    const key = this.keyFor(lease);
    const session = sessionOf(bigintOf(lease));
    const { revisions } = this.#store;
    const isFirst = (): boolean =>
      tornBy(this.#store, this.#range) === undefined &&
      revisions.shown(createdOf(this.first())) >= created;
    const isOver = (): boolean => this.#store.tree.session(session) === undefined;
    try {
      await this.#store.conditions.until(() => isFirst() || isOver(), signal);
    } catch (error) {
      await this.leave(key, created);
      throw error;
    }
  }
}

function createdOf(entry: Entry | undefined): number {
  return entry === undefined ? Infinity : revisionsOf(entry.value.stat).created;
}
