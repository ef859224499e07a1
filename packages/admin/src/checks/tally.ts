/** A consistency guarantee that the checker verifies. */
export type CheckedPromise =
  /** A strict read returns the latest acknowledged write. */
  | "strict reads"
  /** A client that has seen a write never sees an earlier state. */
  | "monotonic reads"
  /** A read that carries a write's token returns that write or a later one. */
  | "read your writes"
  /** A read reflects every write that was acknowledged before its reported staleness window. */
  | "stated age"
  /** A watch reports every change exactly once and in order. */
  | "watches"
  /** A region's copy of a node matches the owner's. */
  | "mirrors"
  /** Members of a cluster hold the same state at the same index. */
  | "replicas";

/** An operation that violated a guarantee. */
export interface Violation {
  readonly promise: CheckedPromise;
  /** Region in which the violation was observed, or "" if none applies. */
  readonly region: string;
  readonly text: string;
  /** The expected result, the actual result, and where the actual result came from. */
  readonly evidence: object;
}

/** Check and violation counts for one guarantee. */
interface PromiseTally {
  readonly promise: CheckedPromise;
  readonly checked: number;
  readonly violated: number;
}

/** The consistency score of a platform. */
export interface ConsistencyScore {
  /** Fraction of checks that passed, from 0 to 1, or undefined before the first check. */
  readonly score: number | undefined;
  readonly promises: readonly PromiseTally[];
}

const promises: readonly CheckedPromise[] = [
  "strict reads",
  "monotonic reads",
  "read your writes",
  "stated age",
  "watches",
  "mirrors",
  "replicas",
];

/** Counts checks and violations per guarantee. */
export class CheckTally {
  readonly #counts = new Map(promises.map((name) => [name, { checked: 0, violated: 0 }]));
  readonly #onViolation: (violation: Violation) => void;

  constructor(onViolation: (violation: Violation) => void) {
    this.#onViolation = onViolation;
  }

  /** Counts one check. `violation` is undefined if it passed. */
  note(promise: CheckedPromise, violation?: Omit<Violation, "promise">): void {
    const counts = this.#counts.get(promise);
    if (counts === undefined) return;
    counts.checked += 1;
    if (violation === undefined) return;
    counts.violated += 1;
    this.#onViolation({ promise, ...violation });
  }

  get score(): ConsistencyScore {
    const tallies = [...this.#counts].map(([promise, counts]) => ({ promise, ...counts }));
    const checked = tallies.reduce((sum, each) => sum + each.checked, 0);
    const violated = tallies.reduce((sum, each) => sum + each.violated, 0);
    return { score: checked === 0 ? undefined : 1 - violated / checked, promises: tallies };
  }
}
