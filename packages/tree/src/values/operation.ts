import type { KeyRange } from "../keys/key-range.ts";
import type { Span } from "../keys/name-span.ts";

export type { Span };

/**
 * One step of a key-value write. An empty node that exists only as the ancestor of other nodes has
 * no value. It counts as absent, and may be given a value later. A node with a value may also have
 * children.
 */
export type ValueOperation =
  /**
   * Writes a value. Missing ancestors are created as containers, which are deleted once they have
   * no children.
   */
  | {
      readonly kind: "put";
      readonly path: string;
      /** The new data. If undefined, the current data is kept, and the value must exist. */
      readonly data: Uint8Array | undefined;
      /**
       * The session that owns the value, or 0 for none. If undefined, the current owner is kept.
       */
      readonly owner: number | undefined;
    }
  /** Deletes a value, if it exists. */
  | { readonly kind: "clear"; readonly path: string }
  /** Deletes all keys in a range below a root. */
  | { readonly kind: "clear-keys"; readonly root: string; readonly range: KeyRange }
  /**
   * Deletes up to `clearedMax` values in the given spans. Occurs only in logs written by earlier
   * releases.
   */
  | { readonly kind: "clear-spans"; readonly spans: readonly Span[] }
  /**
   * Fails with BAD_VERSION unless the value was last written at `mzxid`. If `mzxid` is 0, the value
   * must not exist.
   */
  | { readonly kind: "expect"; readonly path: string; readonly mzxid: number }
  /** Fails with BAD_VERSION if any value in the spans has changed since the census was taken. */
  | { readonly kind: "expect-spans"; readonly spans: readonly Span[]; readonly census: Census }
  | Comparison
  /**
   * Applies the next `successSteps` steps if all comparisons since the last branch passed, and
   * otherwise the `failureSteps` steps after those. Branches may nest. All are decided before any
   * step applies.
   */
  | { readonly kind: "branch"; readonly successSteps: number; readonly failureSteps: number }
  /** Fails with BAD_VERSION. It stands for a branch that the issuer found invalid. */
  | { readonly kind: "abort" };

/** A test of one value, or of all values in a range. An empty range counts as a missing value. */
export type Comparison =
  | { readonly kind: "compare"; readonly path: string; readonly test: ValueTest }
  | {
      readonly kind: "compare-keys";
      readonly root: string;
      readonly range: KeyRange;
      readonly test: ValueTest;
    };

/** The properties of a value that a test can compare, in the order of their numbers in the log. */
export const testTargets = ["version", "created", "modified", "data", "lease"] as const;

/** The bit for each way in which a property can relate to an operand. */
export const order = { less: 1, equal: 2, greater: 4 } as const;

/** Compares a property of a value, as etcd's clients see it, with an operand. */
export type ValueTest = {
  /** Sum of the `order` bits that pass. */
  readonly orders: number;
} & (
  | { readonly target: "data"; readonly operand: Uint8Array }
  | { readonly target: Exclude<(typeof testTargets)[number], "data">; readonly operand: bigint }
);

/**
 * A summary of the values in a list of spans. If two summaries are equal, no value changed between
 * them.
 */
export interface Census {
  readonly count: number;
  /** Largest `mzxid` of the values. */
  readonly newest: number;
}

/** Maximum number of values that one `clear-spans` deletes. */
export const clearedMax = 5_000;
