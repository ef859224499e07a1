import { type Applied, clearedMax, type ValueOperation } from "@meridian/tree";
import type { EtcdCall } from "../calls/meaning.ts";
import { bytesOf, type Key, keyOf } from "../keys/key-path.ts";
import { spansOf } from "../keys/key-spans.ts";
import type { KeyRange } from "../keys/key-walk.ts";
import { type Int64, numberOf } from "../protocol/integers.ts";
import type {
  DeleteRangeRequest,
  DeleteRangeResponse,
  Header,
  KeyValue,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import { admitted } from "../server/call.ts";
import { refuse, type Store } from "../store/store.ts";
import {
  checkOrder,
  checkRange,
  overlap,
  rangeOf,
  rangeOfRequest,
  readAt,
  readNow,
  select,
} from "./range.ts";
import { checkDelete, checkPut, checkTxn } from "./txn-check.ts";
import { checkRevision, putOf } from "./request.ts";
import { isSerializable, rangesOf, TxnDraft } from "./txn.ts";

/** The deleted keys and the response header. */
interface Deleted {
  readonly deleted: readonly KeyValue[];
  readonly header: Header;
}

/** Batch size for deleting keys that another cluster owns. */
const movedMax = 32;
/** Maximum attempts at a transaction whose reads conflict with concurrent writes. */
const triesMax = 200;

/** etcd's service `KV`. */
export class KeyValueService {
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  range(request: RangeRequest, call: EtcdCall): RangeResponse | Promise<RangeResponse> {
    checkRange(request);
    if (request.serializable === true) return this.#range(request);
    const ranges = (): readonly KeyRange[] => [rangeOfRequest(request)];
    const read = (): RangeResponse => this.#range(request);
    const caughtUp = this.#store.catchUpWith(ranges);
    if (request.range_end.byteLength === 0) return caughtUp.then(read);
    // All reads that have waited go on in one turn, and a range may take long.
    return caughtUp.then(() => admitted(call.request.caller, 0, read));
  }

  async put(request: PutRequest, call: EtcdCall): Promise<PutResponse> {
    checkPut(request);
    const applied = await this.#store.write([putOf(this.#store, request)], call);
    refuse(applied);
    const header = this.#store.header(applied.index);
    if (request.prev_kv !== true) return { header };
    return { header, prev_kv: this.#store.before(keyOf(request.key), applied.index) };
  }

  async deleteRange(request: DeleteRangeRequest, call: EtcdCall): Promise<DeleteRangeResponse> {
    checkDelete(request);
    const range = rangeOf(request.key, request.range_end);
    const { deleted, header } = await (range === undefined
      ? this.#deleteKey(keyOf(request.key), call)
      : this.#deleteEverywhere(range, call));
    const before = request.prev_kv === true ? deleted : [];
    return { header, deleted: deleted.length, prev_kvs: before };
  }

  async txn(request: TxnRequest, call: EtcdCall): Promise<TxnResponse> {
    checkTxn(request);
    // Local state may be stale. Writes are validated when applied; reads must catch up first.
    let isCurrent = isSerializable(request);
    for (let tries = 0; tries < triesMax; tries += 1) {
      const drafted = (): TxnDraft | undefined => this.#draft(request, isCurrent);
      // oxlint-disable-next-line no-await-in-loop -- each try depends on the one before
      const draft = tries === 0 ? drafted() : await admitted(call.request.caller, 0, drafted);
      if (draft !== undefined && !draft.isRead) {
        // oxlint-disable-next-line no-await-in-loop -- each try depends on the one before
        const applied = await this.#store.write(draft.operations, call);
        if (isOvertaken(applied)) continue;
        refuse(applied);
        return draft.answer(applied.index);
      }
      if (draft !== undefined && isCurrent) return draft.answer(this.#store.revision);
      // oxlint-disable-next-line no-await-in-loop -- likewise
      await this.#store.catchUpWith(() => rangesOf(request));
      isCurrent = true;
    }
    throw refusal("tooManyRequests");
  }

  async compact(
    request: { readonly revision?: Int64 },
    call: EtcdCall,
  ): Promise<{ readonly header: Header }> {
    const revision = numberOf(request.revision);
    await this.#store.catchUp();
    if (revision <= this.#store.compacted) throw refusal("compacted");
    if (revision > this.#store.revision) throw refusal("futureRevision");
    await this.#store.compact(revision, call);
    return { header: this.#store.header() };
  }

  /** Drafts a transaction. Returns undefined if it fails on state that may be stale. */
  #draft(request: TxnRequest, isCurrent: boolean): TxnDraft | undefined {
    try {
      return new TxnDraft(this.#store, request);
    } catch (error) {
      if (isCurrent) throw error;
      return undefined;
    }
  }

  #range(request: RangeRequest): RangeResponse {
    const store = this.#store;
    const at = numberOf(request.revision);
    const { revision } = store;
    checkRevision(store, at, revision);
    const isOld = at > 0 && at < revision;
    const found = select(request, isOld ? readAt(store, at) : readNow(store));
    checkOrder(store, request);
    const isKeyOnly = request.keys_only === true;
    const kvs = found.entries.map(({ key, value }) => store.keyValue(key, value, isKeyOnly));
    return { header: store.header(revision), kvs, more: found.more, count: found.count };
  }

  async #deleteKey(key: Key, call: EtcdCall): Promise<Deleted> {
    if (this.#store.moved.zones.clusterOf(this.#store.pathOf(key)) !== undefined) {
      return await this.#deleteMoved([key], call);
    }
    const applied = await this.#store.write(
      [{ kind: "clear", path: this.#store.pathOf(key) }],
      call,
    );
    refuse(applied);
    return { deleted: this.#deletedBy(applied), header: this.#store.header(applied.index) };
  }

  /** Deletes the keys of a range here, and then those that have moved to other clusters. */
  async #deleteEverywhere(range: KeyRange, call: EtcdCall): Promise<Deleted> {
    let { deleted, header } = await this.#deleteRange(range, call);
    const { moved } = this.#store;
    const foreign = moved.zones.meeting(range);
    if (foreign.length > 0) await moved.catchUp([range]);
    for (const each of foreign) {
      const common = overlap(range, each.range);
      for (;;) {
        const { entries } = readNow(this.#store)(common, movedMax);
        if (entries.length === 0) break;
        // oxlint-disable-next-line no-await-in-loop -- the rest is deleted after this portion
        const portion = await this.#deleteMoved(
          entries.map(({ key }) => key),
          call,
        );
        deleted = [...deleted, ...portion.deleted];
        header = portion.header;
      }
    }
    if (foreign.length === 0) return { deleted, header };
    return { deleted: deleted.toSorted((a, b) => Buffer.compare(a.key, b.key)), header };
  }

  /** Deletes keys whose home is another cluster. */
  async #deleteMoved(keys: readonly Key[], call: EtcdCall): Promise<Deleted> {
    const success = keys.map((key) => {
      const one = { key: bytesOf(key), range_end: new Uint8Array(0), prev_kv: true };
      return { request_delete_range: one };
    });
    const { responses, header } = await this.txn({ compare: [], success, failure: [] }, call);
    const deleted = responses.flatMap((each) => each.response_delete_range?.prev_kvs ?? []);
    return { deleted, header };
  }

  /** Deletes a range, in batches if it is large. */
  async #deleteRange(range: KeyRange, call: EtcdCall): Promise<Deleted> {
    const deleted: KeyValue[] = [];
    for (;;) {
      const { tree, root } = this.#store;
      const { spans, isExact } = spansOf(tree.values, root, range);
      const operations = isExact
        ? [{ kind: "clear-spans", spans } as const]
        : this.#clearing(range, { kind: "expect-spans", spans, census: tree.values.census(spans) });
      // oxlint-disable-next-line no-await-in-loop -- the rest is deleted after this portion
      const applied = await this.#store.write(operations, call);
      if (isOvertaken(applied)) continue;
      refuse(applied);
      const portion = this.#deletedBy(applied);
      deleted.push(...portion);
      if (portion.length < clearedMax) {
        return { deleted, header: this.#store.header(applied.index) };
      }
    }
  }

  #clearing(range: KeyRange, expectation: ValueOperation): readonly ValueOperation[] {
    const { entries } = readNow(this.#store)(range, clearedMax);
    const { zones } = this.#store.moved;
    const all = entries.map(({ key }) => this.#store.pathOf(key));
    const paths = all.filter((path) => zones.clusterOf(path) === undefined);
    return [expectation, ...paths.map((path) => ({ kind: "clear", path }) as const)];
  }

  #deletedBy({ transactions, index }: Applied): readonly KeyValue[] {
    const keys = (transactions[0]?.changes ?? []).map(({ path }) => this.#store.keyAt(path));
    const known = keys.filter((key) => key !== undefined).toSorted();
    return known.map((key) => this.#store.before(key, index)).filter((kv) => kv !== undefined);
  }
}

function isOvertaken({ result }: Applied): boolean {
  return result.kind === "failed" && result.code === "BAD_VERSION";
}
