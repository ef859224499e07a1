import { isWrite } from "@meridian/transport";
import type { ClientContext } from "../client-context.ts";
import type { Settle } from "../connection/pending-request.ts";
import type { ClientPipeline } from "../connection/pipeline.ts";
import {
  createRequest,
  deleteRequest,
  draftRequest,
  type DraftRequest,
  setRequest,
} from "./request.ts";

/**
 * A session with one callback per request. Sequence numbers, retries after a disconnect and
 * deadlines work as in `Meridian`.
 */
export class RawSession {
  readonly #pipeline: ClientPipeline;
  readonly #context: ClientContext;

  /** Use `Meridian.session` instead of calling this constructor. */
  constructor(pipeline: ClientPipeline, context: ClientContext) {
    this.#pipeline = pipeline;
    this.#context = context;
  }

  /**
   * Sends a request. `settle` is called once, with an error or the response. The caller must not
   * use the request afterwards: the session fills in `id`, `sequence`, `deadlineMs` and `after`.
   */
  submit(request: DraftRequest, settle: Settle, deadlineMs?: number): void {
    const nowMs = this.#context.runtime.nowMs();
    this.#pipeline.submit({
      request,
      isWrite: isWrite(request),
      deadlineAtMs: nowMs + (deadlineMs ?? this.#context.deadlineMs),
      isFinal: true,
      origins: [this.#pipeline.name],
      settle,
    });
  }

  /** Creates a znode. See `submit`. */
  create(path: string, data: Uint8Array, mode: number, settle: Settle): void {
    const create = {
      path,
      data,
      isNull: false,
      mode,
      ttlMs: 0,
      parents: false,
      access: undefined,
      sequenceStart: 0,
      versionStart: 0,
    };
    this.submit(createRequest(create), settle);
  }

  /** Replaces the data of a znode, regardless of its version. See `submit`. */
  set(path: string, data: Uint8Array, settle: Settle): void {
    this.submit(setRequest({ path, data, isNull: false, version: -1, created: undefined }), settle);
  }

  /** Deletes a znode, regardless of its version. See `submit`. */
  delete(path: string, settle: Settle): void {
    this.submit(deleteRequest({ path, version: -1, created: undefined }), settle);
  }

  /** Reads a znode. `consistency` is the protocol's enum value. See `submit`. */
  get(path: string, consistency: number, settle: Settle): void {
    const request = draftRequest();
    request.get = { path, withState: false };
    request.consistency = consistency;
    this.submit(request, settle);
  }
}
