import { type Applied, isOneKey, type Key, type KeyRange } from "@meridian/tree";
import { bytesOf } from "../protocol/key-bytes.ts";
import type { EtcdCall } from "../calls/meaning.ts";
import type { LeaseAccess } from "../lease/lease-access.ts";
import { bigintOf, type Int64, numberOf } from "../protocol/integers.ts";
import type {
  DeleteRangeRequest,
  DeleteRangeResponse,
  Header,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from "../protocol/messages.ts";
import { EtcdError, meridianCodeOf, refusal, StatusCode } from "../protocol/status.ts";
import { admitted } from "../server/call.ts";
import { inTurns, type Steps } from "../server/turns.ts";
import { readNow } from "../store/present-keys.ts";
import { refuse, type Store } from "../store/store.ts";
import { hasLeft, ownIdentities, type WriteCall } from "../store/write.ts";
import { makeRoomForDeleted, returningDeletes, returnsRange } from "./deleted-values.ts";
import { changesBy, deletionOf } from "./deletion.ts";
import { checkOrder, checkRange, intersection, rangeOfRequest, readRange } from "./range.ts";
import { leasesOf, putOf } from "./request.ts";
import {
  branchOf,
  areWide,
  checkCompared,
  comparedRanges,
  isSerializable,
  rangesOf,
  TxnDraft,
} from "./txn.ts";
import { TxnAnswer, type TxnOutcome } from "./txn-answer.ts";
import { checkDelete, checkPut, checkTxn } from "./txn-check.ts";
import { TxnQueues } from "./txn-queues.ts";
import { loggedSteps } from "./txn-steps.ts";

/** Maximum attempts at a draft whose reads conflict with concurrent writes. */
const triesMax = 200;

/** etcd's `KV` service. */
export class KeyValueService {
  readonly #store: Store;
  readonly #leases: LeaseAccess;
  readonly #queues: TxnQueues;

  constructor(store: Store, leases: LeaseAccess) {
    this.#leases = leases;
    this.#queues = new TxnQueues(store.clock);
    this.#store = store;
  }

  range(request: RangeRequest, call: EtcdCall): RangeResponse | Promise<RangeResponse> {
    checkRange(request);
    const { caller } = call.request;
    const read = (): RangeResponse | Promise<RangeResponse> =>
      inTurns(caller, this.#range(request));
    if (request.serializable === true) return read();
    const caughtUp = this.#store.catchUpWith(() => [rangeOfRequest(request)]);
    if (request.range_end.byteLength === 0) return caughtUp.then(read);
    // All waiting reads resume in the same turn, and a range read may be slow.
    return caughtUp.then(() => admitted(caller, 0, read));
  }

  async put(request: PutRequest, call: EtcdCall): Promise<PutResponse> {
    checkPut(request);
    const lease = bigintOf(request.lease);
    if (lease !== 0n) await this.#leases.check([lease], call.request.caller);
    if (request.prev_kv === true && !this.#store.moved.zones.isEmpty) {
      const success = [{ request_put: request }];
      const { header, responses } = await this.#txn({ compare: [], success, failure: [] }, call);
      return { ...responses[0]?.response_put, header };
    }
    const applied = await this.#store.write([putOf(this.#store, request)], call);
    refuse(applied);
    const header = this.#store.header(applied.index);
    if (request.prev_kv !== true) return { header };
    const [change] = changesBy(this.#store, applied);
    return { header, prev_kv: change && this.#store.formerValue(change.key, change.before) };
  }

  async deleteRange(request: DeleteRangeRequest, call: EtcdCall): Promise<DeleteRangeResponse> {
    checkDelete(request);
    if (returnsRange(request))
      await inTurns(call.request.caller, makeRoomForDeleted(this.#store, [request]));
    const range = rangeOfRequest(request);
    const { moved } = this.#store;
    const isMoved = (key: Key): boolean =>
      moved.zones.clusterOf(this.#store.pathOf(key)) !== undefined;
    if (isOneKey(range) && isMoved(range.from))
      return this.#deleteMoved([range.from], request, call);
    const foreign = isOneKey(range) ? [] : moved.zones.meeting(range);
    if (foreign.length === 0) return this.#deleteOwn(range, request, call);
    await moved.catchUp([range]);
    const parts: DeleteRangeResponse[] = [];
    // Delete in the other home clusters first, because they are more likely to reject the request.
    for (const { cluster, range: theirs } of foreign) {
      const keys = readNow(this.#store, intersection(range, theirs))
        .map(({ key }) => key)
        .filter((key) => moved.zones.clusterOf(this.#store.pathOf(key)) === cluster);
      // oxlint-disable-next-line no-await-in-loop -- stop at the first refusal
      if (keys.length > 0) parts.push(await this.#deleteMoved(keys, request, call));
    }
    parts.push(await this.#deleteOwn(range, request, call));
    return joined(parts, this.#store.header());
  }

  async txn(request: TxnRequest, call: WriteCall): Promise<TxnResponse> {
    checkTxn(request);
    const result = this.#store.resultOf(call);
    if (result !== undefined) return await this.#answer(request, await result, undefined, call);
    checkCompared(this.#store, request);
    const leases = leasesOf(request);
    if (leases.length > 0) await this.#leases.check(leases, call.request.caller);
    const deletes = returningDeletes(request);
    if (deletes.length > 0)
      await inTurns(call.request.caller, makeRoomForDeleted(this.#store, deletes));
    return await this.#txn(request, call);
  }

  async #txn(request: TxnRequest, call: WriteCall): Promise<TxnResponse> {
    if (call.request.caller.ticket?.isApplied === true) throw refusal("timeout");
    // Local state may be stale. Writes are validated when applied; reads must catch up first.
    let isCurrent = isSerializable(request) && !awaitsLeader(this.#store, request);
    const { caller } = call.request;
    let mayLog = true;
    // The call may have waited since its turn, together with many others.
    const compared = comparedRanges(request);
    const isCheap = compared.length === 0;
    const isWide = areWide(this.#store, compared);
    const attempt = () => this.#attempt(request, { isCurrent, mayLog }, call);
    const retry = () => admitted(caller, 0, attempt);
    const queued = () => (hasLeft(call) ? Promise.reject(refusal("timeout")) : retry());
    let isContended = this.#queues.isContended(request);
    for (let tries = 0; tries < triesMax; tries += 1) {
      const alone = tries === 0 && isCheap ? attempt : retry;
      // oxlint-disable-next-line no-await-in-loop -- each attempt depends on the last
      const outcome = await (isContended || isWide
        ? this.#queues.run(request, isWide, queued)
        : alone());
      if (typeof outcome === "object") return outcome;
      isContended = outcome === "overtaken";
      mayLog &&= !isContended;
      if (isContended) continue;
      // oxlint-disable-next-line no-await-in-loop -- as above
      await this.#store.catchUpWith(() => rangesOf(request));
      isCurrent = true;
    }
    throw refusal("tooManyRequests");
  }

  async compact(
    request: { readonly revision?: Int64 },
    call: EtcdCall,
  ): Promise<{ readonly header: Header }> {
    const store = this.#store;
    if ((await store.resultOf(call)) !== undefined) return { header: store.header() };
    await store.catchUp();
    const revision = store.revisions.upTo(numberOf(request.revision));
    for (let tries = 0; tries < triesMax; tries += 1) {
      if (store.revisions.isCompacted(revision)) throw refusal("compacted");
      if (revision > store.revision) throw refusal("futureRevision");
      // oxlint-disable-next-line no-await-in-loop -- each attempt depends on the last
      const applied = await store.write(store.revisions.compaction(revision), call, ownIdentities);
      if (isOvertaken(applied)) continue;
      refuse(applied);
      return { header: store.header() };
    }
    throw refusal("tooManyRequests");
  }

  /**
   * Attempts a transaction once. `stale` means that the local state may be too old to serve it;
   * `overtaken` means that the log could not decide the compares, or that a draft evaluated them
   * against outdated state.
   */
  async #attempt(
    request: TxnRequest,
    { isCurrent, mayLog }: { readonly isCurrent: boolean; readonly mayLog: boolean },
    call: WriteCall,
  ): Promise<TxnResponse | "stale" | "overtaken"> {
    const store = this.#store;
    const { caller } = call.request;
    const draft = this.#draft(request, isCurrent);
    if (draft === undefined || (draft.isRead && !isCurrent)) return "stale";
    const { seen } = draft;
    if (draft.isRead) {
      const outcome = { before: seen, after: seen, changes: [] };
      return await inTurns(caller, new TxnAnswer(store, outcome).build(draft.branch));
    }
    const logged = mayLog ? loggedSteps(store, request) : undefined;
    const applied = await store.write(logged ?? draft.operations, call);
    if (isOvertaken(applied)) return "overtaken";
    refuse(applied);
    return await this.#answer(request, applied, draft, call);
  }

  /** Answers a transaction that was applied. Only the log or its `draft` knows the branch. */
  async #answer(
    request: TxnRequest,
    applied: Applied,
    draft: TxnDraft | undefined,
    { request: { caller } }: WriteCall,
  ): Promise<TxnResponse> {
    const store = this.#store;
    const passed = applied.result.kind === "done" ? applied.result.passed : undefined;
    const branch = passed ? branchOf(request, passed.values()) : draft?.branch;
    if (branch === undefined) throw refusal("timeout");
    const outcome = outcomeOf(store, applied, passed ? undefined : draft);
    try {
      return await inTurns(caller, new TxnAnswer(store, outcome).build(branch));
    } catch (error) {
      throw afterWrite(error);
    }
  }

  /** Drafts a transaction. Returns undefined if drafting fails and the local state may be stale. */
  #draft(request: TxnRequest, isCurrent: boolean): TxnDraft | undefined {
    try {
      return new TxnDraft(this.#store, request);
    } catch (error) {
      if (isCurrent) throw error;
      return undefined;
    }
  }

  *#range(request: RangeRequest): Steps<RangeResponse> {
    const store = this.#store;
    const at = numberOf(request.revision);
    store.revisions.check(at);
    checkOrder(store, request, true);
    const header = store.header();
    const revision = at > 0 ? store.revisions.upTo(at) : store.revision;
    const keys = store.revisions.at(revision, rangeOfRequest(request));
    const { kvs, more, count } = yield* readRange(store, request, keys);
    store.revisions.paged(keys, more);
    return { header, kvs, more, count };
  }

  /** Deletes the keys in a range that belong to this cluster. */
  async #deleteOwn(
    range: KeyRange,
    { prev_kv: wantsBefore }: DeleteRangeRequest,
    call: EtcdCall,
  ): Promise<DeleteRangeResponse> {
    const store = this.#store;
    const applied = await store.write([deletionOf(store, range)], call);
    refuse(applied);
    const deleted = changesBy(store, applied);
    const header = store.header(applied.index);
    const steps = store.formerValues(wantsBefore === true ? deleted : []);
    try {
      const prev_kvs = await inTurns(call.request.caller, steps);
      return { header, deleted: deleted.length, prev_kvs };
    } catch (error) {
      throw afterWrite(error);
    }
  }

  /** Deletes keys whose home is another cluster. */
  async #deleteMoved(
    keys: readonly Key[],
    { prev_kv = false }: DeleteRangeRequest,
    call: EtcdCall,
  ): Promise<DeleteRangeResponse> {
    const success = keys.map((key) => {
      return { request_delete_range: { key: bytesOf(key), range_end: new Uint8Array(0), prev_kv } };
    });
    const { responses, header } = await this.#txn({ compare: [], success, failure: [] }, call);
    return joined(
      responses.flatMap((each) => each.response_delete_range ?? []),
      header,
    );
  }
}

/** etcd judges bare compares by local state, and its leader has every acknowledged write. */
function awaitsLeader({ node }: Store, { success, failure }: TxnRequest): boolean {
  return success.length + failure.length === 0 && node.isOvertaken === true;
}

/** Replaces an error that would imply that nothing was written. */
function afterWrite(error: unknown): unknown {
  if (["COMPACTED", "OVERLOADED"].includes(meridianCodeOf(error))) return refusal("timeout");
  if (!(error instanceof EtcdError) || error.code !== StatusCode.RESOURCE_EXHAUSTED) return error;
  const message =
    "meridian: the transaction was applied, but its response is too large; " +
    "read its ranges in pages with `limit`";
  return new EtcdError(StatusCode.UNKNOWN, message, { meridianCode: "UNKNOWN", cause: error });
}

/** The outcome of a transaction that wrote. `draft` is undefined if the log chose the branch. */
function outcomeOf(store: Store, applied: Applied, draft: TxnDraft | undefined): TxnOutcome {
  const { index: after, transactions } = applied;
  const changes = changesBy(store, applied);
  if (draft?.isPinned !== true)
    return { before: after - Math.sign(changes.length), after, changes };
  return { before: draft.seen, after, changes: transactions.length > 0 ? changes : draft.foreseen };
}

function joined(parts: readonly DeleteRangeResponse[], header: Header): DeleteRangeResponse {
  const before = parts.flatMap(({ prev_kvs = [] }) => prev_kvs);
  return {
    header,
    deleted: parts.reduce((sum, { deleted }) => sum + deleted, 0),
    prev_kvs: before.toSorted((a, b) => Buffer.compare(a.key, b.key)),
  };
}

function isOvertaken({ result }: Applied): boolean {
  return result.kind === "failed" && result.code === "BAD_VERSION";
}
