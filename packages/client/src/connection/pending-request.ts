import { checkInvariant } from "@meridian/transport";
import type { IResponse, MeridianError } from "@meridian/wire";
import type { Position } from "../causality/position.ts";
import { type DraftRequest, emptyWrite, requestBytes } from "../operations/request.ts";
import type { NodeStream } from "./node-stream.ts";

/**
 * Called once with the outcome of a request: an error, or a response and the stream that delivered
 * it. A refused multi has both.
 */
export type Settle = (
  error: MeridianError | undefined,
  response: IResponse | undefined,
  stream: NodeStream | undefined,
) => void;

/** A request, its deadline, and the callback for its outcome. */
export interface Submission {
  readonly request: DraftRequest;
  /**
   * Whether the request is a write. Writes are numbered within the session and resent until they
   * are answered.
   */
  readonly isWrite: boolean;
  /**
   * Deadline on the runtime clock. Every routing step except the last leaves time for the next
   * step.
   */
  readonly deadlineAtMs: number;
  /**
   * How far the deadline may be extended while large requests are being transferred. Defaults to 0.
   */
  readonly extensionMs?: number | undefined;
  /**
   * Whether this is the last routing step. The last step waits and retries; earlier ones fail as
   * soon as no node can be reached.
   */
  readonly isFinal: boolean;
  /** Whether a read that is not final must wait even for a node that is known to be behind. */
  readonly isForThisNode?: boolean;
  /** Clusters for which the serving replica must have reached the token's position. */
  readonly origins: readonly string[];
  /** For a request to the owner of a path, that path; see `ClientPipeline.recall`. */
  readonly ownedPath?: string | undefined;
  /** See `Pinned.isForHold`. */
  readonly isForHold?: boolean | undefined;
  readonly settle: Settle;
}

/** A request that was submitted to a pipeline. */
export class PendingRequest implements Submission {
  readonly isWrite: boolean;
  deadlineAtMs: number;
  /** Remaining deadline extension for a request that had to wait. */
  declare extensionMs?: number | undefined;
  readonly isFinal: boolean;
  readonly origins: readonly string[];
  readonly ownedPath: string | undefined;
  declare readonly isForHold?: true;
  readonly settle: Settle;
  /** The original draft. The copy in flight belongs to the stream. */
  readonly request: DraftRequest;
  /** Id of the last attempt. */
  id = 0;
  /** Submission order within the pipeline. Requests are sent and resent in this order. */
  order = 0;
  /** Sequence number of the write in its session, or 0 until it is first sent. */
  sequence = 0;
  /** Approximate size of the request. */
  readonly bytes: number;
  /** Whether the write may have been applied: it was sent and not refused. */
  maybeApplied = false;
  /** Value of `maybeApplied` before the last attempt. */
  wasMaybeApplied = false;
  /** When the request was last sent. */
  sentAtMs: number = -Infinity;
  /**
   * The positions that the node had to reach before it could serve this read, if there were any.
   */
  declare awaited?: readonly Position[];
  /** The last refusal, if the request was resent. */
  refusal: MeridianError | undefined;
  /**
   * Whether the caller has received the outcome. A numbered write stays open until it is
   * answered.
   */
  isSettled = false;
  /** Whether the server has answered the write, so that its sequence number is no longer needed. */
  isAnswered = false;
  /** Whether the pipeline is done with the request. */
  isFinished = false;

  constructor(submission: Submission) {
    this.request = submission.request;
    this.isWrite = submission.isWrite;
    this.deadlineAtMs = submission.deadlineAtMs;
    this.isFinal = submission.isFinal;
    this.origins = submission.origins;
    this.ownedPath = submission.ownedPath;
    if (submission.isForHold === true) this.isForHold = true;
    this.settle = submission.settle;
    this.bytes = requestBytes(submission.request);
  }

  /**
   * What a further attempt sends. Once the caller has left, that is a no-op. It uses the sequence
   * number up, and gets the write's own response if that was applied.
   */
  repetition(): DraftRequest {
    return this.isSettled ? emptyWrite() : { ...this.request };
  }

  /**
   * Reports an error without a response. The caller may then reuse its buffers, while the write may
   * still wait in a stream, so the write gets its own copies.
   */
  fail(error: MeridianError): void {
    checkInvariant(!this.isSettled, "a request has one outcome");
    if (this.maybeApplied) copyBytes(this.request);
    this.isSettled = true;
    this.settle(error, undefined, undefined);
  }
}

/** Replaces the values in a message with copies, at every depth. */
function copyBytes(message: object): void {
  for (const [name, field] of Object.entries(message) as [string, unknown][]) {
    if (field instanceof Uint8Array) {
      if (field.byteLength > 0) Object.assign(message, { [name]: new Uint8Array(field) });
    } else if (typeof field === "object" && field !== null) copyBytes(field);
  }
}
