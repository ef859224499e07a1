import { quote } from "@meridian/zones";
import type { Failure } from "../failure.ts";
import { directoryOf } from "../keys/key-range.ts";
import { visitKeys } from "../keys/key-walk.ts";
import type { State } from "../state.ts";
import type { Comparison, ValueOperation } from "./operation.ts";
import { ValueReader } from "./reader.ts";
import { isOfRevision, passes } from "./value-test.ts";

/** The part of a key-value write that applies. */
export interface Chosen {
  readonly steps: readonly Exclude<ValueOperation, Comparison | { kind: "branch" }>[];
  /** For each branch step that was reached, in order, whether its comparisons passed. */
  readonly passed: readonly boolean[];
}

/** Decides the branches of a write in the present state. */
export function chooseSteps(state: State, operations: readonly ValueOperation[]): Chosen | Failure {
  const steps: Chosen["steps"][number][] = [];
  const passed: boolean[] = [];
  /** The half-open ranges of steps that remain to be visited, the next one last. */
  const rest: (readonly [number, number])[] = [[0, operations.length]];
  let isPassing = true;
  for (let next = rest.pop(); next !== undefined; next = rest.pop()) {
    const [at, end] = next;
    const step = at < end ? operations[at] : undefined;
    if (step === undefined) continue;
    if (step.kind === "branch") {
      const middle = at + 1 + step.successSteps;
      const after = middle + step.failureSteps;
      rest.push([after, end], isPassing ? [at + 1, middle] : [middle, after]);
      passed.push(isPassing);
      isPassing = true;
      continue;
    }
    rest.push([at + 1, end]);
    if (step.kind === "compare" || step.kind === "compare-keys") {
      const outcome: boolean | Failure = isPassing && compare(state, step);
      if (typeof outcome === "object") return outcome;
      isPassing = outcome;
    } else steps.push(step);
  }
  return { steps, passed };
}

function compare(state: State, step: Comparison): boolean | Failure {
  const values = new ValueReader(state);
  const outcomeAt = (path: string): boolean | Failure =>
    refuseUndecidable(state, step, path) ??
    passes(step.test, values.get(path), state.authorities.jumps);
  if (step.kind === "compare") return outcomeAt(step.path);
  let outcome: boolean | Failure | undefined;
  visitKeys(state.nodes, step.root, step.range, (_key, { path }) => {
    outcome = outcomeAt(path);
    return outcome === true;
  });
  return (
    outcome ??
    refuseUndecidable(state, step, directoryOf(step.root, step.range)) ??
    passes(step.test, undefined, state.authorities.jumps)
  );
}

/**
 * Refuses to compare a mirror, which may be stale, or revisions of a zone that has had another
 * home. Its zxids are not the revisions that doors show, and members need not agree on those.
 */
function refuseUndecidable(state: State, { test }: Comparison, path: string): Failure | undefined {
  const { cluster, zone } = state.zones.ownership(path);
  // A store that moves whole has its revisions in its nodes.
  const hasMoved = state.zones.hasMovedAt(path) && zone.moved?.revision === undefined;
  if (cluster === state.cluster && !(hasMoved && isOfRevision(test))) return undefined;
  return { code: "BAD_VERSION", message: `${state.cluster} cannot compare ${quote(path)}` };
}
