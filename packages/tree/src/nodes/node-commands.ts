import {
  type Bounds,
  bounds as presentBounds,
  boundsOf,
  firstBounds,
  fitsMulti,
} from "../bounds.ts";
import type { AccessOperation, Command, NodeOperation, Operation } from "../command.ts";
import { type Failure, failed, type Refused } from "../failure.ts";
import { dropLeftovers } from "../groups/leftovers.ts";
import type { Draft } from "./draft.ts";
import { addToNode, refuseSizeOfData, type Written, writeNode } from "./node-writer.ts";
import { countOn } from "../quotas/quota-switch.ts";
import { isDue } from "./reap-index.ts";
import type { Applied, PartResult, Result } from "../result.ts";
import { goOnEnding } from "../sessions/session-commands.ts";
import { type State, unchanged } from "../state.ts";
import { utf8Length } from "../utf8.ts";
import { endStrays } from "../zones/stray-end.ts";

/** A write that a client may issue. */
type Write = Extract<Operation, { kind: "create" | "set" | "delete" | "set-acl" | "multi" }>;

/** Maximum size of the response to a multi. It must fit in a 4 MiB message. */
const answerBytesMax = 4_150_000;

const done: Result = { kind: "done" };

/** Applies a single write. */
export function write(
  state: State,
  index: number,
  command: Command,
  operation: Exclude<NodeOperation, { kind: "check" }> | AccessOperation,
): Applied {
  // Only a create that also creates ancestors can fail after it has changed something.
  const draft = state.draft(
    index,
    command.timeMs,
    operation.kind === "create" && operation.parents,
  );
  const written = writeOne(state, draft, command, operation);
  if (isFailure(written)) {
    draft.rollBack();
    return unchanged(index, failed(written));
  }
  const { path, stat, value } = written;
  if (stat === undefined) return state.finishOwn(draft, done);
  const result = { kind: "node", path, stat } as const;
  return state.finishOwn(draft, value === undefined ? result : { ...result, value });
}

function writeOne(
  state: State,
  draft: Draft,
  command: Command,
  operation: NodeOperation | AccessOperation,
): Written | Failure {
  return operation.kind === "create" && operation.isAddition === true
    ? addToNode(state, draft, command, operation)
    : writeNode(state, draft, command, operation);
}

/** Applies several writes atomically. */
export function multi(
  state: State,
  index: number,
  command: Command,
  { operations, isWhole = false }: Extract<Operation, { kind: "multi" }>,
): Applied {
  const refusal = refuseSizeOf(state, operations, boundsOf(command));
  if (refusal !== undefined) return unchanged(index, failed(refusal));
  const draft = state.draft(index, command.timeMs, true);
  const { quotas } = state.nodes;
  if (isWhole) quotas.beginWhole();
  const parts: PartResult[] = [];
  for (const operation of operations) {
    const written = writeNode(state, draft, command, operation);
    if (isFailure(written)) {
      quotas.endWhole();
      draft.rollBack();
      return unchanged(index, failedAt(parts.length, written, operations));
    }
    parts.push({ path: written.path, stat: written.stat, code: "", outcome: "done" });
  }
  const excess = quotas.endWhole();
  if (excess !== undefined) {
    draft.rollBack();
    return unchanged(index, failedAt(operations.length - 1, excess, operations));
  }
  return state.finishOwn(draft, { kind: "multi", parts });
}

/** See `Tree.refuseSize`. */
export function refuseSize(state: State, operation: Operation): Failure | undefined {
  if (operation.kind === "multi") return refuseSizeOf(state, operation.operations, presentBounds);
  return "data" in operation ? refuseSizeOfData(operation.data, presentBounds) : undefined;
}

/** Returns a refusal if a multi exceeds the size limits, otherwise undefined. */
function refuseSizeOf(
  state: State,
  operations: readonly NodeOperation[],
  bounds: Bounds,
): Failure | undefined {
  if (!fitsMulti(operations, bounds)) {
    const { multiPartsMax, multiBytesMax } = bounds;
    const parts = multiPartsMax === Infinity ? "" : `${multiPartsMax} parts and `;
    return {
      code: "TOO_LARGE",
      message: `a multi may have at most ${parts}${multiBytesMax} bytes`,
    };
  }
  if (bounds === firstBounds) return undefined;
  const bytes = answerBytesOf(state, operations);
  if (bytes <= answerBytesMax) return undefined;
  const most = `the response to a multi must not exceed ${answerBytesMax} bytes`;
  return { code: "TOO_LARGE", message: `${most}, but ${operations.length} parts need ${bytes}` };
}

/**
 * Returns the refusal that a write would get as the next command, or undefined if it would succeed.
 * The write is applied and then undone, so it has no effect.
 */
export function foresee(state: State, command: Command): Refused | undefined {
  const draft = state.draft(state.appliedIndex + 1, command.timeMs, true);
  const tried = tryNodes(state, draft, command);
  draft.rollBack();
  state.nodes.settle();
  return "code" in tried ? tried : undefined;
}

/**
 * Applies a node write to a draft, which the caller must undo. Returns the path of each part, or
 * the refusal. Other kinds of command are ignored.
 */
export function tryNodes(
  state: State,
  draft: Draft,
  command: Command,
): readonly string[] | Refused {
  const { operation } = command;
  if (!isWrite(operation)) return [];
  const isMulti = operation.kind === "multi";
  const operations = isMulti ? operation.operations : [operation];
  const { quotas } = state.nodes;
  if (isMulti && operation.isWhole === true) quotas.beginWhole();
  const paths: string[] = [];
  for (const part of operations) {
    const written = writeOne(state, draft, command, part);
    if (isFailure(written)) {
      quotas.endWhole();
      return isMulti ? failedAt(paths.length, written, operations) : failed(written);
    }
    paths.push(written.path);
  }
  const excess = quotas.endWhole();
  return excess === undefined ? paths : failedAt(operations.length - 1, excess, operations);
}

/**
 * Applies a round of the leader's cleanup. It deletes the listed containers and TTL nodes that are
 * due, and continues batched work that other commands deferred.
 */
export function reap(
  state: State,
  index: number,
  timeMs: number,
  paths: readonly string[],
): Applied {
  const draft = state.draft(index, timeMs);
  for (const path of paths) {
    const node = state.nodes.get(path);
    if (node !== undefined && isDue(node, timeMs) && state.tends(path)) draft.delete(node);
  }
  if (state.strays.size > 0) endStrays(state, draft);
  goOnEnding(state, draft);
  dropLeftovers(state);
  state.requests.forget(timeMs);
  if (draft.changes.length === 0) countOn(state);
  return state.finishOwn(draft);
}

function isWrite(operation: Operation): operation is Write {
  const { kind } = operation;
  const isSingle = kind === "create" || kind === "set" || kind === "delete" || kind === "set-acl";
  return isSingle || kind === "multi";
}

/** Returns the result of a multi that failed in one of its parts. */
export function failedAt(
  place: number,
  failure: Failure,
  operations: readonly { readonly path: string }[],
): Refused {
  const parts = operations.map(({ path }, at): PartResult => {
    if (at === place) return { path, stat: undefined, code: failure.code, outcome: "failed" };
    return { path, stat: undefined, code: "", outcome: at < place ? "undone" : "untried" };
  });
  return failed({ ...failure, message: `part ${place}: ${failure.message}` }, parts);
}

function isFailure(written: Written | Failure): written is Failure {
  return "code" in written;
}

/** Estimates the size of a multi's response, which contains each part's path and Stat. */
function answerBytesOf({ zones, founding }: State, operations: readonly NodeOperation[]): number {
  // In an eventual zone, a Stat includes its origin and a counter for each region.
  const vectorBytes = 32 * (1 + (founding?.regions.length ?? 0));
  let bytes = 0;
  for (const { kind, path } of operations) {
    bytes += utf8Length(path) + 16;
    if (kind === "delete") continue;
    bytes += 48 + (zones.ownership(path).cluster === undefined ? vectorBytes : 0);
  }
  return bytes;
}
