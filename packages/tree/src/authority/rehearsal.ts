import type { Change } from "../change.ts";
import type { Command } from "../command.ts";
import { visitKeys } from "../keys/key-walk.ts";
import type { Draft } from "../nodes/draft.ts";
import { tryNodes } from "../nodes/node-commands.ts";
import { answerRequest } from "../requests/request-commands.ts";
import type { State } from "../state.ts";
import { visitValues } from "../values/span.ts";
import { clearValue, tryValues } from "../values/write.ts";

/** The effect that a command would have if it were applied next. */
export interface Rehearsed {
  /** The command's changes. Empty if it would fail, or is a retry of an earlier command. */
  readonly changes: readonly Change[];
  /**
   * For a node write, the path of each part, including the sequence number of a sequential node.
   */
  readonly paths: readonly string[];
  /** Paths of the values that the command's range conditions counted. */
  readonly counted: readonly string[];
  /** Undoes the command. Commands must be undone in reverse order. */
  undo(): void;
}

/**
 * Tentatively applies a command on top of the earlier ones. The effects last until the rehearsal
 * ends.
 */
export type Rehearse = (command: Command) => Rehearsed;

/** Lets `play` apply commands tentatively, one after another, and then undoes them all. */
export function rehearse<Outcome>(state: State, play: (attempt: Rehearse) => Outcome): Outcome {
  const drafts: Draft[] = [];
  const attempt: Rehearse = (command) => {
    const draft = state.draft(state.appliedIndex + 1 + drafts.length, command.timeMs, true);
    const counted = countedBy(state, command);
    const paths = isVoid(state, command) ? undefined : run(state, draft, command);
    if (paths === undefined) {
      draft.rollBack();
      return { changes: [], paths: [], counted, undo: () => undefined };
    }
    drafts.push(draft);
    return { changes: draft.changes, paths, counted, undo: () => drafts.pop()?.rollBack() };
  };
  try {
    return play(attempt);
  } finally {
    for (const draft of drafts.toReversed()) draft.rollBack();
    state.nodes.settle();
  }
}

/** Whether the tree would respond to a command without applying it. */
function isVoid(state: State, command: Command): boolean {
  const { owner, session, sequence, attachment = 0, request } = command;
  if (request && answerRequest(state, 0, command, request) !== undefined) return true;
  if (owner !== undefined && state.sessions.get(owner) === undefined) return true;
  if (session === 0) return state.isClosed;
  const known = state.sessions.get(session);
  if (known === undefined || (attachment > 0 && attachment < known.attachment)) return true;
  return state.isClosed || (sequence !== 0 && sequence <= known.appliedSequence);
}

/** Returns the paths of the parts, or undefined if the command fails. */
function run(state: State, draft: Draft, command: Command): readonly string[] | undefined {
  const { operation } = command;
  if (operation.kind === "values") {
    return "code" in tryValues(state, draft, command, operation) ? undefined : [];
  }
  if (operation.kind === "close-session") {
    for (const path of state.sessions.get(operation.session)?.ephemerals ?? []) {
      const node = state.nodes.get(path);
      if (node !== undefined) clearValue(state, draft, node);
    }
    return [];
  }
  const tried = tryNodes(state, draft, command);
  return "code" in tried ? undefined : tried;
}

function countedBy({ nodes }: State, { operation }: Command): readonly string[] {
  const counted: string[] = [];
  const count = ({ path }: { readonly path: string }): boolean => counted.push(path) > 0;
  for (const step of operation.kind === "values" ? operation.operations : []) {
    if (step.kind === "expect-spans") visitValues(nodes, step.spans, count);
    if (step.kind === "compare-keys") visitKeys(nodes, step.root, step.range, (_, it) => count(it));
  }
  return counted;
}
