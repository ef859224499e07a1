import {
  type Encodable,
  errorCodeName,
  type IRequest,
  type IResponse,
  type IStat,
} from "@meridian/wire";
import type { Shape } from "../jute/shape.ts";
import type { JuteWriter } from "../jute/writer.ts";
import { errorCode, errorCodeOf } from "../protocol/error-code.ts";
import type { ClientIdentities } from "../client-identities.ts";
import type { RootedPaths } from "../rooted-paths.ts";
import type { SystemNodes } from "../system-nodes.ts";
import type { ClientEvent, WatchBook } from "../watch-book.ts";

/** The response to a client's request, without the header. */
export interface Reply {
  /** ZooKeeper's error code, or 0 on success, in which case `write` encodes the result. */
  readonly error: number;
  /** The reason to log if the error closes the connection. */
  readonly reason?: string;
  readonly write?: (to: JuteWriter) => void;
  /** Watch events to send before the response. */
  readonly events?: readonly ClientEvent[];
  /** Whether the response registers a watch, whose events must not overtake it. */
  readonly isWatch?: boolean;
}

/** The Meridian requests that implement one ZooKeeper request, and how to build its reply. */
export interface Plan {
  /** Requests to run in order. They all see the same state unless writes are in flight. */
  readonly requests: readonly Encodable<IRequest>[];
  /** Whether the client's later requests must wait for this one, so that they see its effect. */
  readonly isFence?: boolean;
  /** The heap of the plan's lists, which may be many times the size of its packet. */
  readonly heldBytes?: number;
  /** Watch events to send before a follow-up plan starts. */
  readonly events?: readonly ClientEvent[];
  /**
   * Receives each response as it arrives, before any later event; a long list of children arrives
   * in several parts. `at` is the position of the request. Stats hold log indexes here, and zxids
   * in `reply`.
   * @throws {Unanswerable} in the same cases as `reply`.
   */
  readonly take?: (answer: IResponse, at: number) => void;
  /**
   * Builds the reply, or a follow-up plan, from one response per request.
   * @throws {Unanswerable} if a response has an error that is not about the request itself.
   */
  readonly reply: (answers: readonly IResponse[]) => Reply | Plan;
}

/** The session state available to a translation. */
export interface Translator {
  readonly paths: RootedPaths;
  readonly system: SystemNodes;
  readonly watches: WatchBook;
  readonly identities: ClientIdentities;
  /** See `PlatformView.arrivalOf`. */
  readonly arrivalOf: (path: string) => number;
  /** Converts a client's last seen zxid to a log index of the session's home cluster. */
  readonly indexOf: (zxid: number) => number;
  /** A Stat as clients see it, if the store has moved whole. */
  readonly movedStat?: (stat: IStat) => IStat | undefined;
}

/** Thrown when the node cannot serve a request, so that the client fails over to another node. */
export class Unanswerable extends Error {
  override readonly name = "Unanswerable";
}

/** A plan that replies without sending any request. */
export function answered(reply: Reply): Plan {
  return { requests: [], reply: () => reply };
}

/** A successful reply that carries a result. */
export function done<T>(shape: Shape<T>, value: T): Reply {
  return { error: 0, write: (to) => shape.write(to, value) };
}

/** ZooKeeper's error code for a response, or 0 on success. */
export function codeOf(answer: Pick<IResponse, "error"> | undefined): number {
  if (answer === undefined) throw new Unanswerable("a response is missing");
  if (answer.error === undefined) return 0;
  // Use the same code as `codeOfLimit`, because older clients do not recognize quota errors.
  if (answer.error.hint === "full") return errorCode.systemError;
  const code = errorCodeOf(answer.error.code);
  if (code === undefined) throw new Unanswerable(answer.error.message);
  return code;
}

/** ZooKeeper's error code if a limit rejects a watch; otherwise 0. */
export function codeOfLimit(answer: IResponse | undefined): number {
  const code = errorCodeName(answer?.error?.code ?? 0);
  // Avoid `quotaExceeded`, because clients older than ZooKeeper 3.7 fail on that unknown code.
  return code === "QUOTA_EXCEEDED" || code === "OVERLOADED" ? errorCode.systemError : 0;
}

/**
 * Like `codeOf`, but for requests that require an existing znode. As in ZooKeeper, an invalid path
 * is reported as a missing znode.
 */
export function codeOfNode(answer: Pick<IResponse, "error"> | undefined): number {
  const code = codeOf(answer);
  const isPath = errorCodeName(answer?.error?.code ?? 0) === "BAD_PATH";
  return isPath ? errorCode.noNode : code;
}

/** Returns the Stat of a response, or throws `Unanswerable` if it is missing. */
export function statOf(from: IStat | undefined): IStat {
  if (from === undefined) throw new Unanswerable("a response has no Stat");
  return from;
}
