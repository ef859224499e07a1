import type { Transaction } from "./change.ts";
import type { Stat } from "./nodes/stat.ts";

/** Error codes that the tree itself returns; a subset of the platform's codes. */
export type TreeErrorCode =
  | "NO_NODE"
  | "NODE_EXISTS"
  | "BAD_VERSION"
  | "NOT_EMPTY"
  | "NO_CHILDREN_FOR_EPHEMERALS"
  | "BAD_PATH"
  | "BAD_ARGUMENTS"
  | "TOO_LARGE"
  | "QUOTA_EXCEEDED"
  | "SESSION_EXPIRED"
  | "SESSION_MOVED"
  | "PERMISSION_DENIED"
  | "RESIDENCY_DENIED"
  | "MOVED"
  | "UNSUPPORTED"
  | "OVERLOADED"
  | "STALE"
  | "UNKNOWN";

/**
 * The outcome of one part of a multi. If a multi fails, one part is `failed`, the parts before it
 * were applied and `undone`, and the parts after it are `untried`.
 */
export type PartOutcome = "done" | "undone" | "failed" | "untried";

/** Result of one part of a multi. `code` is set on the part that failed and "" on the others. */
export interface PartResult {
  readonly path: string;
  readonly stat: Stat | undefined;
  readonly code: TreeErrorCode | "";
  readonly outcome: PartOutcome;
}

/** The outcome of a command. It is identical on every replica, and is stored for retries. */
export type Result =
  /** For create and set: the final path and the resulting Stat. */
  | {
      readonly kind: "node";
      readonly path: string;
      readonly stat: Stat;
      /** The offset for fencing tokens when the write was applied; see `fenceOfResult`. */
      readonly fence?: number;
      /** For an addition, the counter's new value. */
      readonly value?: number;
      /** For a provisional write, the ID with which the client queries its outcome. */
      readonly provisional?: string;
    }
  | {
      readonly kind: "done";
      readonly provisional?: string;
      /** For a key-value write: whether the comparisons of each branch that it reached passed. */
      readonly passed?: readonly boolean[];
    }
  | {
      readonly kind: "multi";
      readonly parts: readonly PartResult[];
      /** The offset for fencing tokens at the first part's path when the write was applied. */
      readonly fence?: number;
      readonly provisional?: string;
    }
  | {
      readonly kind: "failed";
      readonly code: TreeErrorCode;
      readonly message: string;
      /** See `Failure.hint`. */
      readonly hint: string;
      /** For a failed multi: the result of each part. */
      readonly parts: readonly PartResult[];
    };

/** Identifies the stream to which an entry attached a session. */
export interface Attached {
  readonly session: number;
  /** The number that the client assigned to the stream, or 0 if it does not number its streams. */
  readonly attachment: number;
  /**
   * The ticket issued by that stream's server, or 0 if the session was attached implicitly by a
   * write.
   */
  readonly ticket: number;
}

/** The effect of applying one entry. */
export interface Applied {
  readonly result: Result;
  /**
   * Log index at which the command was first applied. For a retried command, this is lower than the
   * entry's index.
   */
  readonly index: number;
  /** Changes for watches and change streams, in order; empty if nothing changed. */
  readonly transactions: readonly Transaction[];
  /** Sessions that ended with this entry. */
  readonly endedSessions: readonly number[];
  /** Set if this entry opened the session, as opposed to finding it already open. */
  readonly isOpened?: true;
  /**
   * Set if the result is that of an earlier write with the same request id. A member's queue also
   * sets it for the retry of a session's write.
   */
  readonly isRepeat?: true;
  /** The stream to which this entry attached a session, if any. */
  readonly attached?: Attached;
}
