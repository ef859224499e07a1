import type { Command, Operation } from "./command.ts";
import { failed, type Failure } from "./failure.ts";
import { found } from "./zones/founding.ts";
import { grow } from "./zones/growth.ts";
import { refuseLayout } from "./zones/layout-check.ts";
import { multi, reap, write } from "./nodes/node-commands.ts";
import { claimWrite } from "./provisional/identity-commands.ts";
import { settleWrites, writeProvisionally } from "./provisional/provisional-commands.ts";
import { applyRemote, forgetDeletions, seedRemote } from "./remote/remote-commands.ts";
import type { Applied } from "./result.ts";
import {
  attachSession,
  closeSession,
  endSessions,
  expirable,
  openSession,
} from "./sessions/session-commands.ts";
import { type State, unchanged } from "./state.ts";
import { stepStore } from "./stores/store-commands.ts";
import { writeValues } from "./values/write.ts";

const clientWrites: ReadonlySet<Operation["kind"]> = new Set([
  "create",
  "set",
  "delete",
  "set-acl",
  "multi",
  "values",
  "provisional",
]);

const unfounded: Failure = {
  code: "UNSUPPORTED",
  message: "the cluster has not been bootstrapped yet",
};

/** Applies the operation of a command that is not a retry. */
export function applyOperation(
  state: State,
  index: number,
  term: number,
  command: Command,
): Applied {
  const { operation, timeMs } = command;
  state.eventual.hasEarlierMerges = command.hasEarlierMerges === true;
  if (operation.kind === "bootstrap") return found(state, index, timeMs, operation);
  if (state.founding === undefined) return unchanged(index, failed(unfounded));
  if (state.regionList.length > 0 && state.isClosed && clientWrites.has(operation.kind)) {
    const message =
      `${state.cluster} is being removed from ` + "the platform and does not accept writes";
    return unchanged(index, failed({ code: "MOVED", message, hint: "" }));
  }
  const misplaced = command.layout && refuseLayout(state, command);
  if (misplaced !== undefined) return unchanged(index, failed(misplaced));
  switch (operation.kind) {
    case "create":
    case "set":
    case "delete":
    case "set-acl":
      return write(state, index, command, operation);
    case "multi":
      return multi(state, index, command, operation);
    case "values":
      return writeValues(state, index, command, operation);
    case "open-session":
      return openSession(state, index, timeMs, operation);
    case "store":
      return stepStore(state, index, timeMs, operation);
    case "attach-session":
      return attachSession(state, index, operation);
    case "provisional":
      return writeProvisionally(state, index, command, operation.operation);
    case "settle":
      return settleWrites(state, index, operation.settlements, operation.losses);
    case "claim-write":
      return claimWrite(state, index, command, operation.identity);
    case "forget":
      return forgetDeletions(state, index, operation);
    case "grow":
      return grow(state, index, timeMs, operation);
    case "close-session":
      return closeSession(state, index, timeMs, operation);
    case "expire-sessions":
      // A leader from another term does not know which sessions have been active since then.
      if (operation.term !== term) return unchanged(index);
      return endSessions(state, index, timeMs, expirable(state, operation), operation.isWhole);
    case "checkpoint-leases":
      for (const lease of operation.leases) state.sessions.checkpoint(lease);
      return unchanged(index);
    case "refuse":
      return unchanged(index, failed(refusalOf(operation)));
    case "govern":
    case "raise-revisions":
    case "numbering":
      return record(state, index, operation);
    case "report-backup":
    case "forget-backup":
      return recordBackup(state, index, timeMs, operation);
    case "reap":
      return reap(state, index, timeMs, operation.paths);
    case "apply-remote":
      return applyRemote(state, index, command, operation);
    case "seed-remote":
      return seedRemote(state, index, command, operation);
  }
}

/** Applies an operation that changes only how the tree's changes are decided or numbered. */
function record(
  { authorities }: State,
  index: number,
  operation: Extract<Operation, { kind: "govern" | "raise-revisions" | "numbering" }>,
): Applied {
  if (operation.kind === "numbering") authorities.numberings.add(operation.numbering);
  else if (operation.kind === "raise-revisions") authorities.raise(index, operation.above);
  else authorities.govern(operation.root, operation.record, operation.isNewEpoch);
  return unchanged(index);
}

function recordBackup(
  { backups }: State,
  index: number,
  timeMs: number,
  operation: Extract<Operation, { kind: "report-backup" | "forget-backup" }>,
): Applied {
  if (operation.kind === "forget-backup") {
    backups.forget(operation.location);
    return unchanged(index);
  }
  const refusal = backups.put({ report: operation.report, reportedMs: timeMs });
  return unchanged(index, refusal && failed(refusal));
}

function refusalOf({ code, message }: Extract<Operation, { kind: "refuse" }>): Failure {
  return { code: code ?? "QUOTA_EXCEEDED", message, hint: code === undefined ? "full" : "" };
}
