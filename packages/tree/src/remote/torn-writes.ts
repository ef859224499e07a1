import { applyOperation } from "../apply-operation.ts";
import type { Command } from "../command.ts";
import { failed } from "../failure.ts";
import type { Applied, TreeErrorCode } from "../result.ts";
import { type State, unchanged } from "../state.ts";
import { writtenPaths } from "../zones/withheld-writes.ts";
import { shareOf } from "./mirror.ts";

/** The refusals that describe the data, and so are reads. */
const describing: ReadonlySet<TreeErrorCode> = new Set(["NO_NODE", "NODE_EXISTS", "NOT_EMPTY"]);

/**
 * Like `applyOperation`, but answers STALE where the outcome would rest on eventual zones that a
 * copy has torn. Other writes go on, and are merged with the rest of the copy as concurrent.
 */
export function applyAmidCopy(
  state: State,
  index: number,
  term: number,
  command: Command,
): Applied {
  const { operation, decided } = command;
  const copy = [...state.copies.all.values()].find(
    (it) => it.guardsWrites && it.torn.includes("merged"),
  );
  if (copy === undefined || decided !== undefined)
    return applyOperation(state, index, term, command);
  const { cluster: origin } = copy.position;
  const message =
    `${state.cluster} has only part of a new copy of ${origin}, and cannot judge this write: ` +
    "retry when the copy has ended";
  const stale = unchanged(index, failed({ code: "STALE", message }));
  const isTorn = writtenPaths(operation).map((path) => shareOf(state, path) === "merged");
  const parts = operation.kind === "multi" ? operation.operations : [operation];
  const isConditional = parts.some((part, at) => {
    return isTorn[at] && (part.kind === "check" || ("version" in part && part.version !== -1));
  });
  if (isConditional) return stale;
  const applied = applyOperation(state, index, term, command);
  const { result } = applied;
  if (result.kind !== "failed" || !describing.has(result.code)) return applied;
  const failedAt = result.parts.findIndex(({ outcome }) => outcome === "failed");
  return isTorn[Math.max(0, failedAt)] ? stale : applied;
}
