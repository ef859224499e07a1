import { applyOperation } from "./apply-operation.ts";
import type { Command } from "./command.ts";
import { failed } from "./failure.ts";
import { invariant } from "./invariant.ts";
import { UnreadableValueError } from "./nodes/stored-value.ts";
import { applyAmidCopy } from "./remote/torn-writes.ts";
import { refuseClaimed, rememberApplied } from "./provisional/identity-commands.ts";
import { answerRequest, rememberRequest } from "./requests/request-commands.ts";
import type { Applied } from "./result.ts";
import { endedBefore, forgotten, movedOn } from "./sessions/session-commands.ts";
import { type State, unchanged } from "./state.ts";
import { probeOf, withheldRoot } from "./zones/withheld-writes.ts";

/** Applies a committed command; see `Tree.apply`. */
export function applyCommand(state: State, index: number, term: number, command: Command): Applied {
  // The message is built only on failure, since building it would be a large part of the cost of
  // applying an entry.
  if (index <= state.appliedIndex) {
    invariant(false, `entry ${index} comes after ${state.appliedIndex}`);
  }
  state.appliedIndex = index;
  state.dropsInSteps = command.dropsInSteps === true;
  state.copiesCounters = command.copiesCounters === true;
  try {
    if (command.decided === undefined) return applyAttached(state, index, term, command);
    return applyDecided(state, index, term, command, command.decided);
  } catch (error) {
    if (error instanceof UnreadableValueError) error.isForCommand = true;
    throw error;
  }
}

function applyDecided(
  state: State,
  index: number,
  term: number,
  command: Command,
  decided: NonNullable<Command["decided"]>,
): Applied {
  // The backend has already committed these changes, so the tree must accept them too.
  state.nodes.quotas.isWaived = true;
  const { versions = [] } = decided;
  state.nodes.givenVersions = new Map(versions.map(({ path, version }) => [path, version]));
  const applied = applyAttached(state, index, term, command);
  state.nodes.givenVersions = undefined;
  state.nodes.quotas.isWaived = false;
  state.authorities.advance(decided, index, state.nodes);
  return applied;
}

/** Applies a command, unless its session has ended or moved to another stream. */
function applyAttached(state: State, index: number, term: number, command: Command): Applied {
  const { session, attachment = 0 } = command;
  const before = session === 0 ? undefined : state.sessions.get(session)?.attachment;
  if (session !== 0 && before === undefined) return endedBefore(session, index);
  if (before !== undefined && attachment > before) {
    state.sessions.attach(session, attachment);
    return {
      ...applyOnce(state, index, term, command),
      attached: { session, attachment, ticket: 0 },
    };
  }
  const isLate = before !== undefined && attachment > 0 && attachment < before;
  return isLate ? movedOn(session, index) : applyOnce(state, index, term, command);
}

/** Applies a command, unless it is a retry of an earlier one. */
function applyOnce(state: State, index: number, term: number, command: Command): Applied {
  const { session, sequence } = command;
  const isNumbered = session !== 0 && sequence !== 0;
  const known = isNumbered ? state.sessions.recall(session, sequence) : undefined;
  // The write was in flight when its zone came under a residency rule. The write must be purged
  // from the log, and the stored refusal must not include its path.
  const { zones, holding } = state;
  const withheld = zones.isRestricted ? withheldRoot(holding, command.operation) : undefined;
  if (withheld !== undefined) state.residueIndex = index;
  if (known === "forgotten") return forgotten(sequence, index);
  if (known !== undefined) return unchanged(known.index, known.result);
  const { request, identity } = command;
  const answered = request && answerRequest(state, index, command, request);
  if (answered !== undefined) return answered;
  const isTied = (command.owner ?? identity) !== undefined;
  const apply = isTied ? applyTied : state.copies.hasTorn ? applyAmidCopy : applyOperation;
  let applied = apply(state, index, term, command);
  if (applied.result.kind === "failed")
    applied = refusalFor(state, term, command, applied, withheld);
  if (request !== undefined) rememberRequest(state, command, request, applied);
  if (isNumbered) {
    const { result } = applied;
    state.sessions.remember(session, command.acknowledged, { sequence, index, result });
  }
  state.nodes.settle();
  return applied;
}

/** Applies a write, unless its owner has ended or a region has claimed its copy. */
function applyTied(state: State, index: number, term: number, command: Command): Applied {
  const { owner } = command;
  if (owner !== undefined && state.sessions.get(owner) === undefined)
    return endedBefore(owner, index);
  const apply = state.copies.hasTorn ? applyAmidCopy : applyOperation;
  const applied = refuseClaimed(state, index, command) ?? apply(state, index, term, command);
  rememberApplied(state, command, applied);
  return applied;
}

/** The refusal that the client of a failed command may be told. */
function refusalFor(
  state: State,
  term: number,
  command: Command,
  applied: Applied,
  withheld: string | undefined,
): Applied {
  const { index, result } = applied;
  if (withheld !== undefined) return applyOperation(state, index, term, probeOf(withheld, command));
  if (command.decided === undefined || result.kind !== "failed") return applied;
  // The backend has already committed the write, so a refusal would be incorrect.
  return unchanged(index, failed({ code: "UNKNOWN", message: result.message }));
}
