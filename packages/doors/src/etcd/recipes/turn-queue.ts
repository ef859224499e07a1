import type { Key, KeyRange } from "@meridian/tree";
import { keyOf } from "../protocol/key-bytes.ts";
import type { Guard } from "../auth/guard.ts";
import type { EtcdCall } from "../calls/meaning.ts";
import { type Entry, readNow, tornBy } from "../store/present-keys.ts";
import type { KeyValueService } from "../kv/kv.ts";
import { onlyKey } from "../kv/range.ts";
import { bigintOf, type Int64, numberOf } from "../protocol/integers.ts";
import type { TxnRequest, TxnResponse } from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import { admitted } from "../server/call.ts";
import type { Store } from "../store/store.ts";
import { ownIdentities } from "../store/write.ts";
import { type Contender, type Place, queueKeyOf } from "./turns.ts";

/** A contender's key, with the revisions that its call's write gave it. */
interface Written {
  readonly key: Key;
  readonly created: number;
  readonly modified: number;
}

const nothing = new Uint8Array(0);
/** How long a contender that has written its key waits for a mirror of the whole queue. */
const wholeMs = 7_000;
/** A compare with result EQUAL and target CREATE. */
const createdAt = { result: 0, target: 1, range_end: nothing };
/** A compare with result EQUAL and target MOD. */
const modifiedAt = { ...createdAt, target: 2 };

/** The answer to a write whose key was not as expected. */
const unwritten = {
  is_unwritten: true,
  is_new: false,
  is_behind: false,
  is_tied: false,
  is_rewritten: false,
};

/**
 * A queue of keys under one prefix, ordered by create revision. It interoperates with the locks and
 * elections of etcd's `concurrency` package.
 */
export class TurnQueue {
  /** The keys of the queue. */
  readonly range: KeyRange;
  readonly #store: Store;
  readonly #kv: KeyValueService;
  readonly #call: EtcdCall;

  /** Creates a queue that reads and writes on behalf of `call`. */
  constructor(store: Store, kv: KeyValueService, name: Uint8Array, call: EtcdCall) {
    this.#call = call;
    this.#store = store;
    this.#kv = kv;
    // "0" is the character after the slash.
    this.range = { from: `${keyOf(name)}/`, to: `${keyOf(name)}0` };
  }

  /** Returns this queue. @throws {EtcdError} if its keys have no common order. */
  ordered(): this {
    this.#store.moved.zones.refuseOrder(this.range);
    return this;
  }

  /**
   * Writes a contender's key, if that is as the contender expects it. A key that exists keeps its
   * place. As in etcd, the write itself proves that a key behind no other heads the queue.
   * @throws {EtcdError} if the key is gone at once.
   */
  async enqueue(contender: Contender): Promise<Place> {
    const key = queueKeyOf(contender);
    const { header, succeeded, responses } = await this.#kv.txn(
      entryOf(key, contender),
      this.#call,
    );
    const [found] = responses.at(-1)?.response_range?.kvs ?? [];
    const { create_revision = 0, mod_revision = 0, version } = found ?? {};
    if (!succeeded) return { ...unwritten, header, create_revision, mod_revision };
    const written = { key: keyOf(key), created: create_revision, modified: mod_revision };
    for (;;) {
      // oxlint-disable-next-line no-await-in-loop -- the queue is read again after each wait
      const place = await admitted(this.#call.request.caller, 0, () => {
        if (!this.#isWhole()) return this.#store.conditions.untilOrTimeout(this.#isWhole, wholeMs);
        if (this.#createdAt(written.key) !== written.created) throw refusal("leaseNotFound");
        return this.#placeOf(written, this.#lastUpTo(written), version === 1);
      });
      if (place !== undefined) return place;
    }
  }

  /**
   * Waits until no earlier key remains, or the key is found to share its place with another. Writes
   * that were mirrored from another home can. It writes nothing, so any member can take over.
   * @throws {EtcdError} if the key goes before its turn, or the caller loses its permission.
   */
  async awaitTurn(contender: Contender, guard: Guard): Promise<Place> {
    const key = keyOf(queueKeyOf(contender));
    const created = numberOf(contender.create_revision);
    const written = { key, created, modified: numberOf(contender.mod_revision) };
    for (;;) {
      // oxlint-disable-next-line no-await-in-loop -- the queue is read again after each wait
      const place = await this.#waitBehindOthers(written, guard);
      // This member may lack the key's write, or its deletion.
      // oxlint-disable-next-line no-await-in-loop -- as above
      await this.#store.catchUpWith(() => [this.range]);
      if (!this.#isWhole()) continue;
      if (this.#createdAt(key) !== created) throw refusal("leaseNotFound");
      // No key can come before one that has headed the queue.
      if (place !== undefined) return this.#placeOf(written, place.tied, false);
    }
  }

  /** Deletes the key of a call that has given up, unless a later call has written it again. */
  async withdraw(contender: Contender): Promise<object> {
    const { caller, request, traceparent } = this.#call;
    const key = queueKeyOf(contender);
    const mod_revision = numberOf(contender.mod_revision);
    // The caller may have no permission to delete, but its key must not block the queue.
    const node = { ...caller, identities: ownIdentities };
    const deletion = {
      compare: [{ ...modifiedAt, key, target_union: "mod_revision", mod_revision } as const],
      success: [{ request_delete_range: { key, range_end: nothing } }],
      failure: [],
    };
    const { header } = await this.#kv.txn(deletion, { caller: node, request, traceparent });
    return { header };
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

  readonly #isWhole = (): boolean => tornBy(this.#store, this.range) === undefined;

  #placeOf({ key, created, modified }: Written, ahead: Entry | undefined, isNew: boolean): Place {
    const [own] = readNow(this.#store, onlyKey(key));
    const isTied = ahead !== undefined && this.#createdOf(ahead) === created;
    return {
      header: this.#store.header(),
      create_revision: created,
      mod_revision: modified,
      is_unwritten: false,
      is_new: isNew,
      is_behind: ahead !== undefined && !isTied,
      is_tied: isTied,
      is_rewritten: own === undefined || this.#store.modifiedOf(own.value.stat) !== modified,
    };
  }

  /**
   * Waits while this member's state has the key behind another. It waits for one earlier key at a
   * time, so that a release wakes only the next in the queue. Undefined if the key is not there.
   */
  async #waitBehindOthers(
    written: Written,
    guard: Guard,
  ): Promise<{ readonly tied: Entry | undefined } | undefined> {
    const store = this.#store;
    const { caller } = this.#call.request;
    const { key, created } = written;
    let ahead: Entry | undefined;
    const look = (): "absent" | "done" | Promise<unknown> => {
      if (caller.isGone()) throw refusal("timeout");
      if (!this.#isWhole()) return store.conditions.until(this.#isWhole, caller.signal);
      guard.confirm(this.#call.request);
      if (this.#createdAt(key) !== created) return "absent";
      if (ahead === undefined || this.#createdAt(ahead.key) !== this.#createdOf(ahead)) {
        ahead = this.#lastUpTo(written);
      }
      if (ahead === undefined || this.#createdOf(ahead) === created) return "done";
      return store.waits.changeOf([onlyKey(ahead.key), onlyKey(key)], caller.signal);
    };
    for (;;) {
      // oxlint-disable-next-line no-await-in-loop -- the queue is read again after each wait
      const seen = await admitted(caller, 0, look);
      if (seen === "absent") return undefined;
      if (seen === "done") return { tied: ahead };
    }
  }

  /** The last other entry that was created no later than a contender's key. */
  #lastUpTo({ key: own, created }: Written): Entry | undefined {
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

/** The transaction that writes a contender's key, and reads it in any case. */
function entryOf(key: Uint8Array, contender: Contender): TxnRequest {
  const { value, lease } = contender;
  const create_revision = numberOf(contender.create_revision);
  const mod_revision = numberOf(contender.mod_revision);
  const read = { request_range: { key, range_end: nothing } };
  if (create_revision === 0) {
    const compare = [{ ...modifiedAt, key, target_union: "mod_revision", mod_revision } as const];
    return { compare, success: [{ request_put: { key, value, lease } }, read], failure: [read] };
  }
  const kept = { key, value: nothing, ignore_value: true, ignore_lease: true };
  return {
    compare: [{ ...createdAt, key, target_union: "create_revision", create_revision }],
    success: [{ request_put: kept }, read],
    failure: [read],
  };
}
