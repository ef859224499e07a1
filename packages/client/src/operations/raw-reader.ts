import type { ClientContext } from "../client-context.ts";
import type { Settle } from "../connection/pending-request.ts";
import type { ClientPipeline } from "../connection/pipeline.ts";
import { draftRequest } from "./request.ts";

/**
 * Reads from a nearby replica of one cluster through a sessionless callback API. The guarantees are
 * the same as for `Meridian`: reads never go back in time, and are retried after a disconnect.
 */
export class RawReader {
  readonly #pipeline: ClientPipeline;
  readonly #origins: readonly string[];
  readonly #context: ClientContext;

  /**
   * Use `Meridian.reader` instead of calling this constructor. `pipeline` is the sessionless
   * pipeline to the cluster.
   */
  constructor(pipeline: ClientPipeline, cluster: string, context: ClientContext) {
    this.#pipeline = pipeline;
    this.#origins = [cluster];
    this.#context = context;
  }

  /**
   * Reads a znode. `consistency` is the protocol's enum value. `settle` is called once, with an
   * error or the response.
   */
  get(path: string, consistency: number, settle: Settle): void {
    const request = draftRequest();
    request.get = { path, withState: false };
    request.consistency = consistency;
    this.#pipeline.submit({
      request,
      isWrite: false,
      deadlineAtMs: this.#context.runtime.nowMs() + this.#context.deadlineMs,
      isFinal: true,
      origins: this.#origins,
      settle,
    });
  }
}
