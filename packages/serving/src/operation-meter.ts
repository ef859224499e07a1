import { invariant } from "@meridian/transport";

/** The operation names used in metrics. */
const operationNames = [
  "get",
  "exists",
  "children",
  "sync",
  "watch",
  "create",
  "set",
  "delete",
  "multi",
  "other",
] as const;

/** Name of an operation in metrics. */
export type OperationName = (typeof operationNames)[number];

/** Upper bounds of the duration histogram's buckets, in seconds. */
export const durationBoundsSeconds: readonly number[] = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30,
];

/** Counters for one kind of operation since the node started. */
export interface OperationCounts {
  readonly operation: OperationName;
  readonly count: number;
  /** Number of timed operations per bucket, plus an overflow bucket. Not cumulative. */
  readonly buckets: readonly number[];
  /** Total duration of the timed operations, in seconds. */
  readonly seconds: number;
}

/**
 * Only one in this many operations is timed, because reading the clock costs as much as serving a
 * read. All operations are counted.
 */
const timedEvery = 16;

/** Counts a node's client operations, and times a sample of them. */
export class OperationMeter {
  readonly #nowMs: () => number;
  readonly #refusals = new Map<number, number>();
  readonly #counted = new Map<OperationName, OperationCount>(
    operationNames.map((name) => [name, new OperationCount()]),
  );
  #untilTimed = 0;

  /** `nowMs` is a monotonic clock. */
  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /**
   * Counts the start of an operation. If the operation is sampled for timing, returns a function to
   * call when it ends.
   */
  begin(operation: OperationName): (() => void) | undefined {
    const counter = this.#counted.get(operation);
    invariant(counter !== undefined, "every operation has a counter");
    counter.count += 1;
    if (this.#untilTimed > 0) {
      this.#untilTimed -= 1;
      return undefined;
    }
    this.#untilTimed = timedEvery - 1;
    const startedAtMs = this.#nowMs();
    return () => counter.observe((this.#nowMs() - startedAtMs) / 1000);
  }

  /** Has the next operation timed, so that rare operations have a duration too. */
  timeNext(): void {
    this.#untilTimed = 0;
  }

  /** Counts a refusal. */
  refuse(code: number): void {
    this.#refusals.set(code, (this.#refusals.get(code) ?? 0) + 1);
  }

  /** Number of refusals so far, by error code. */
  get refusals(): ReadonlyMap<number, number> {
    return this.#refusals;
  }

  /** The counters for each kind of operation. */
  counts(): readonly OperationCounts[] {
    return [...this.#counted].map(([operation, { count, buckets, seconds }]) => ({
      operation,
      count,
      buckets: [...buckets],
      seconds,
    }));
  }
}

class OperationCount {
  count = 0;
  seconds = 0;
  readonly buckets: number[] = Array.from({ length: durationBoundsSeconds.length + 1 }, () => 0);

  observe(seconds: number): void {
    const found = durationBoundsSeconds.findIndex((bound) => seconds <= bound);
    const bucket = found === -1 ? durationBoundsSeconds.length : found;
    this.buckets[bucket] = (this.buckets[bucket] ?? 0) + 1;
    this.seconds += seconds;
  }
}
