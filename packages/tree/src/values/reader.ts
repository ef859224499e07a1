import { joinPath, nameOf } from "../nodes/path.ts";
import type { State } from "../state.ts";
import { FormerValues, type FormerValueLimits, type Value } from "./former-values.ts";
import type { Census, Span } from "./operation.ts";
import { lastChange, takeCensus } from "./span.ts";
import { hasValue, valueOf } from "./value.ts";

/** A child of a node. */
export interface Listed {
  readonly name: string;
  readonly value: Value | undefined;
  readonly hasChildren: boolean;
}

/** Reads a tree as keys and values: `ValueOperation` defines which nodes have a value. */
export class ValueReader {
  readonly #state: State;

  constructor(state: State) {
    this.#state = state;
  }

  /** The value of a path, or undefined if there is none. */
  get(path: string): Value | undefined {
    const node = this.#state.nodes.get(path);
    return node !== undefined && hasValue(node) ? valueOf(node) : undefined;
  }

  /** Children of a node from a name on, in the order of code units, at most `limit`. */
  list(path: string, from: string, limit: number): readonly Listed[] {
    const listed: Listed[] = [];
    const first = from === "" ? undefined : joinPath(path, from);
    this.#state.nodes.get(path)?.children?.visit(first, (child) => {
      const value = hasValue(child) ? valueOf(child) : undefined;
      listed.push({ name: nameOf(child.path), value, hasChildren: child.numChildren > 0 });
      return listed.length < limit;
    });
    return listed;
  }

  /**
   * Summarises the values of some spans, so that a write can depend on them with `expect-spans`.
   */
  census(spans: readonly Span[]): Census {
    return takeCensus(this.#state.nodes, spans);
  }

  /**
   * A log index after which nothing in some spans was created, deleted or changed. It may be later
   * than necessary, because changes beside the spans count too.
   */
  lastChange(spans: readonly Span[]): number {
    return lastChange(this.#state.nodes, spans);
  }

  /** Starts to remember overwritten and deleted values below a path, within bounds. */
  remember(root: string, limits: FormerValueLimits): FormerValues {
    const { appliedIndex, history } = this.#state;
    const former = new FormerValues(root, appliedIndex, limits, history);
    this.#state.nodes.former = former;
    return former;
  }
}
