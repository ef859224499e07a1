import {
  type Command,
  directoryOf,
  type Result,
  type Tree,
  type TreeErrorCode,
  writtenPaths,
} from "@meridian/tree";

/** A command that has reached the leader and is not in the log yet. */
export interface Offer {
  readonly command: Command;
  readonly bytes: Uint8Array;
  /** The session within which the offer is ordered, or 0 for none. */
  readonly session: number;
  /** Nodes that the command reads or writes. */
  readonly paths: readonly string[];
  /** Nodes below which the command reads or deletes a range. */
  readonly ranges: readonly string[];
  /** Receives the result, if the leader itself made the offer. */
  done?: (result: Result) => void;
  /** Whether a backend is deciding the offer. */
  isClaimed: boolean;
  isResolved: boolean;
  /**
   * Sequence number of the backend transaction that included the offer, if its outcome is unknown;
   * otherwise 0.
   */
  sentIn: number;
  /** Number of times that the offer lost a race with a write by the backend's native clients. */
  conflicts: number;
}

/** Describes why a write was not applied, or may not have been. */
export interface Rejection {
  readonly code: TreeErrorCode;
  readonly message: string;
}

/** Wraps a command in an offer for the gate. */
export function offerOf(command: Command, bytes: Uint8Array, tree: Tree): Offer {
  const { operation } = command;
  const isOfSession = operation.kind === "close-session" || operation.kind === "attach-session";
  const session = isOfSession ? operation.session : (command.owner ?? command.session);
  const paths =
    operation.kind === "close-session"
      ? [...(tree.session(session)?.ephemerals ?? [])]
      : writtenPaths(operation);
  const ranges = (operation.kind === "values" ? operation.operations : []).flatMap((step) => {
    if ("range" in step) return [directoryOf(step.root, step.range)];
    return "spans" in step ? step.spans.map(({ parent }) => parent) : [];
  });
  const state = { isClaimed: false, isResolved: false, sentIn: 0, conflicts: 0 };
  return { command, bytes, session, paths, ranges, ...state };
}

/**
 * Returns the command to log in place of a rejected one. A session close is logged unchanged, and
 * the backends are updated afterwards.
 */
export function standIn(command: Command, { code, message }: Rejection): Command {
  if (command.operation.kind === "close-session") return command;
  return { ...command, operation: { kind: "refuse", code, message } };
}
