import { sleep } from "@meridian/serving";
import type { Key, KeyRange } from "@meridian/tree";
import { bytesOf, keyOf } from "../protocol/key-bytes.ts";
import type { Guard } from "../auth/guard.ts";
import type { EtcdCall } from "../calls/meaning.ts";
import { type Entry, readNow, tornBy } from "../store/present-keys.ts";
import type { KeyValueService } from "../kv/kv.ts";
import { onlyKey } from "../kv/range.ts";
import { bigintOf, type Int64, numberOf } from "../protocol/integers.ts";
import type { TxnResponse } from "../protocol/messages.ts";
import { meridianCodeOf, refusal } from "../protocol/status.ts";
import { admitted } from "../server/call.ts";
import type { Store } from "../store/store.ts";
import { ownIdentities } from "../store/write.ts";

const nothing = new Uint8Array(0);
/** How often, and at what interval, a withdrawal is tried while the node refuses writes. */
const withdrawal = { triesMax: 100, pauseMs: 200 };
/** A compare with result EQUAL and target CREATE. */
const createdAt = { result: 0, target: 1, range_end: nothing };
/** A compare with result EQUAL and target MOD. */
const modifiedAt = { ...createdAt, target: 2 };

/**
 * A queue of keys under one prefix, ordered by create revision. It interoperates with the locks and
 * elections of etcd's `concurrency` package.
 */
export class TurnQueue {
  /** The keys of the queue. */
  readonly range: KeyRange;
  readonly #store: Store;
  readonly #kv: KeyValueService;
  readonly #name: string;
  readonly #call: EtcdCall;

  /** Creates a queue that reads and writes on behalf of `call`. */
  constructor(store: Store, kv: KeyValueService, name: Uint8Array, call: EtcdCall) {
    this.#call = call;
    this.#store = store;
    this.#kv = kv;
    this.#name = `${keyOf(name)}/`;
    // "0" is the character after the slash.
    this.range = { from: this.#name, to: `${keyOf(name)}0` };
    store.moved.zones.refuseOrder(this.range);
  }

  /** The queue key for a lease. */
  keyFor(lease: Int64 | undefined): Buffer {
    return bytesOf(this.#name + bigintOf(lease).toString(16));
  }

  /**
   * Enqueues a key for the lease, unless one exists, and waits until no earlier key remains.
   * Returns the key's create revision. If the caller disconnects or loses its permission, leaves
   * the queue and rejects.
   * @throws {EtcdError} if the key goes before its turn.
   */
  async takeTurn(lease: Int64, value: Uint8Array, guard: Guard): Promise<number> {
    const created = await this.#contend(lease, value, guard);
    if (created !== undefined) return created;
    this.#store.moved.zones.refuseOrder(this.range);
    const again = await this.#contend(lease, value, guard);
    if (again === undefined) throw refusal("timeout");
    return again;
  }

  /**
   * Like `takeTurn`, but leaves the queue and returns undefined if another key has the same create
   * revision. Writes that were mirrored from another home can, and neither key is then the first.
   */
  async #contend(lease: Int64, value: Uint8Array, guard: Guard): Promise<number | undefined> {
    const key = this.keyFor(lease);
    const own = { key, range_end: nothing };
    const success = [{ request_put: { key, value, lease } }, { request_range: own }];
    const { responses } = await this.#kv.txn({ compare: [], success, failure: [] }, this.#call);
    const { create_revision: created = 0, mod_revision } =
      responses[1]?.response_range?.kvs[0] ?? {};
    const turn = await this.#waitBehindOthers(keyOf(key), created, guard).catch(
      async (error: unknown) => {
        await this.#withdraw(key, mod_revision ?? 0);
        throw error;
      },
    );
    if (turn === "tied") {
      await this.#withdraw(key, mod_revision ?? 0);
      return undefined;
    }
    // As in etcd, the write itself proves that a key which did not wait still exists.
    if (turn === "at once") return created;
    const { kvs } = await this.#kv.range(own, this.#call);
    if (kvs[0]?.create_revision !== created) throw refusal("leaseNotFound");
    return created;
  }

  /** Updates a queue key if it still has the create revision `created`. Lease 0 keeps its lease. */
  async write(
    key: Uint8Array,
    created: Int64 | undefined,
    value: Uint8Array,
    lease: Int64 = 0,
  ): Promise<TxnResponse> {
    const create_revision = numberOf(created);
    return this.#kv.txn(
      {
        compare: [{ ...createdAt, key, target_union: "create_revision", create_revision }],
        success: [{ request_put: { key, value, lease, ignore_lease: bigintOf(lease) === 0n } }],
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

  /** The entry at the head of the queue, which has `entries` or else its present ones. */
  first(entries: readonly Entry[] = readNow(this.#store, this.range)): Entry | undefined {
    let first: Entry | undefined;
    for (const entry of entries) {
      if (first === undefined || this.#createdOf(entry) < this.#createdOf(first)) first = entry;
    }
    return first;
  }

  /**
   * Deletes the key of a call that has given up, unless a later call has written it again. Suppose
   * a client loses door A, repeats its call at door B, and gets the lock. When A notices the loss,
   * it must not delete the holder's key.
   */
  async #withdraw(key: Uint8Array, mod_revision: number, tries: number = 1): Promise<void> {
    const { caller, request, traceparent } = this.#call;
    // The caller may have no permission to delete, but its key must not block the queue.
    const node = { ...caller, identities: ownIdentities };
    const deletion = {
      compare: [{ ...modifiedAt, key, target_union: "mod_revision", mod_revision } as const],
      success: [{ request_delete_range: { key, range_end: nothing } }],
      failure: [],
    };
    try {
      await this.#kv.txn(deletion, { caller: node, request, traceparent });
    } catch (error) {
      // All waiters of a lost connection withdraw at once, which may exceed their share of the log.
      if (meridianCodeOf(error) !== "OVERLOADED" || tries === withdrawal.triesMax) throw error;
      await sleep(this.#store.clock, withdrawal.pauseMs);
      await this.#withdraw(key, mod_revision, tries + 1);
    }
  }

  /**
   * Waits for one earlier key at a time, so that a release wakes only the next in the queue.
   * Returns "tied" as soon as the key is found to share its place with another.
   */
  async #waitBehindOthers(
    own: Key,
    created: number,
    guard: Guard,
  ): Promise<"at once" | "later" | "tied"> {
    const store = this.#store;
    const { caller } = this.#call.request;
    const isWhole = (): boolean => tornBy(store, this.range) === undefined;
    let ahead: Entry | undefined;
    let hasWaited = false;
    const look = (): "at once" | "later" | "tied" | Promise<unknown> => {
      if (hasWaited && caller.signal.aborted) throw refusal("timeout");
      if (!isWhole()) return store.conditions.until(isWhole, caller.signal);
      guard.confirm(this.#call.request);
      if (this.#createdAt(own) !== created) throw refusal("leaseNotFound");
      if (ahead === undefined || this.#createdAt(ahead.key) !== this.#createdOf(ahead)) {
        ahead = this.#lastUpTo(created, own);
      }
      if (ahead === undefined) return hasWaited ? "later" : "at once";
      if (this.#createdOf(ahead) === created) return "tied";
      return store.waits.changeOf([onlyKey(ahead.key), onlyKey(own)], caller.signal);
    };
    for (; ; hasWaited = true) {
      // oxlint-disable-next-line no-await-in-loop -- the queue is read again after each wait
      const turn = await admitted(caller, 0, look);
      if (turn === "at once" || turn === "later" || turn === "tied") return turn;
    }
  }

  /** The last entry, other than the key `own`, that was created up to a revision. */
  #lastUpTo(created: number, own: Key): Entry | undefined {
    let last: Entry | undefined;
    for (const entry of readNow(this.#store, this.range)) {
      const at = this.#createdOf(entry);
      if (at > created || entry.key === own) continue;
      if (last === undefined || at > this.#createdOf(last)) last = entry;
    }
    return last;
  }

  #createdAt(key: Key): number | undefined {
    const [entry] = readNow(this.#store, onlyKey(key));
    return entry && this.#createdOf(entry);
  }

  #createdOf({ value }: Entry): number {
    return this.#store.createdOf(value.stat);
  }
}
