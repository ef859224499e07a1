import { createHash } from "node:crypto";
import {
  type ContentSource,
  isWithin,
  sourceOf,
  strictestRestrictions,
  type StoredValue,
  type Value,
} from "@meridian/tree";
import { leaseOf } from "@meridian/serving";
import type { Holding } from "@meridian/transport";
import type { AccountBook } from "../auth/accounts.ts";
import { chunksOf, type ReadPage, sendAll } from "../kv/range-stream.ts";
import { onValue } from "../kv/range.ts";
import { refusal } from "../protocol/status.ts";
import { admitted, type Caller, keepOnly, onSent, type StreamCall } from "../server/call.ts";
import { inTurns } from "../server/turns.ts";
import type { Store } from "../store/store.ts";
import { boltFile, runBytes } from "./bolt-file.ts";
import { etcdBuckets, type SavedKey, type StoreState } from "./etcd-buckets.ts";

/** A part of the file. The last one is its SHA-256. */
interface Blob {
  readonly remaining_bytes: number;
  readonly blob: Uint8Array;
  readonly [onSent]?: () => void;
}

/** The memory of a key's entry, apart from its bytes. A snapshot holds one for every key. */
const entryBytes = 512;
/** A client that reads nothing for this long gives its memory up. */
const patienceMs = 30_000;
const everything = { key: Buffer.of(0), range_end: Buffer.of(0), keys_only: true };

/** etcd's `Maintenance/Snapshot`: the store as a database file from which etcd restores. */
export class Snapshots {
  readonly #store: Store;
  readonly #book: AccountBook;
  readonly #read: ReadPage;

  /** `read` checks the caller's right to the keys, so a snapshot has all of them or fails. */
  constructor(store: Store, book: AccountBook, read: ReadPage) {
    this.#store = store;
    this.#book = book;
    this.#read = read;
  }

  serve(call: StreamCall<object, Blob>): void {
    sendAll(call, () => this.#blobs(call.caller), { clock: this.#store.clock, forMs: patienceMs });
  }

  async *#blobs(caller: Caller): AsyncGenerator<Blob, void, void> {
    const holding = caller.flow.hold("streams", () => caller.cut());
    const stored: StoredValue[] = [];
    const release = this.#store.tree.values.hold(stored);
    try {
      if (!holding.take(2 * runBytes, 0)) throw refusal("tooManyRequests");
      const state = await this.#state(caller, holding, stored);
      const buckets = await admitted(caller, 0, () => inTurns(caller, etcdBuckets(state)));
      const { bytes, pages } = await admitted(caller, 0, () => inTurns(caller, boltFile(buckets)));
      const hash = createHash("sha256");
      const spare: Buffer[] = [];
      const unsent = pages(spare);
      for (let left = bytes; left > 0;) {
        // oxlint-disable-next-line no-await-in-loop -- other clients are served between two blobs
        const some = await admitted(caller, runBytes, () => unsent.next().value as Buffer);
        hash.update(some);
        left -= some.byteLength;
        const { buffer } = some;
        const reuse = () => buffer.byteLength === runBytes && spare.push(Buffer.from(buffer));
        yield { remaining_bytes: left, blob: some, [onSent]: reuse };
      }
      yield { remaining_bytes: 0, blob: hash.digest() };
    } finally {
      holding.release();
      release();
    }
  }

  /** Values on disk are not read yet, but added to `held`. */
  async #state(caller: Caller, holding: Holding, held: StoredValue[]): Promise<StoreState> {
    const store = this.#store;
    await store.catchUpWith(() => [{ from: "", to: undefined }]);
    const [{ revision }, leases, accounts] = await admitted(caller, 0, () => {
      return [store.header(), this.#leases(), this.#book.present] as const;
    });
    const keys = [] as SavedKey[];
    const values = [] as SavedKey["value"][];
    const take = (value: Value): void => {
      if (value.stored !== undefined) held.push(value.stored);
      values.push(value.stored ?? value.data);
    };
    const request = { ...everything, revision, serializable: true, [onValue]: take };
    for await (const { kvs = [] } of chunksOf(request, caller, this.#read)) {
      if (caller.signal.aborted) throw refusal("timeout");
      const bytes = kvs.reduce((sum, { key }) => sum + entryBytes + key.byteLength, 0);
      if (!holding.take(bytes, 0)) throw refusal("tooManyRequests");
      for (const kv of kvs) keys.push({ ...kv, value: values[keys.length] ?? kv.value });
    }
    // A page that was read twice, or by another node, would give keys the wrong values.
    if (values.length !== keys.length) throw refusal("timeout");
    keepOnly(caller, []);
    return { revision, keys, leases, accounts, source: this.#source() };
  }

  /** An open store is named too, since it may be private or restricted when the file is read. */
  #source(): ContentSource {
    const { tree, root } = this.#store;
    // A configured door has no record, and its root is the id of no store.
    const record = tree.stores.at(root) ?? { id: root, name: "", root };
    return sourceOf({ ...record, ...strictestRestrictions(tree.holding.zones, root) });
  }

  /** The store's leases. A session of another kind that owns keys becomes a lease too. */
  #leases(): StoreState["leases"] {
    const { tree, root } = this.#store;
    return [...tree.sessions()].flatMap((session) => {
      const id = leaseOf(session)?.id ?? BigInt(session.id);
      const hasKeys = tree.values.ownsSome(session.id, (path) => isWithin(path, root));
      if (!hasKeys && this.#store.lease(id)?.session !== session) return [];
      return { id, ttlSeconds: Math.ceil(session.timeoutMs / 1_000) };
    });
  }
}
