/** How often each kind of event occurred in a seed. */
export type Counts = Readonly<Record<string, number>>;

/** Receives a scenario's events. A seed produces the same trace in every process. */
export interface Trace {
  /** Records an event. All events are hashed, and the last ones are kept for failure reports. */
  event(text: string): void;
  /** Records the setup derived from the seed before the run. It is kept for failure reports. */
  setup(text: string): void;
}

/**
 * A simulation that can run with any seed, registered in `scenarios.ts`. It reports all events to
 * the trace, takes randomness only from the seed and time only from the virtual clock, and throws
 * when a check fails.
 */
export interface Scenario {
  readonly name: string;
  /** A one-line description. */
  readonly description: string;
  /**
   * Runs one seed.
   * @returns counts of what was exercised.
   * @throws {Error} if an invariant is violated.
   */
  run(seed: number, trace: Trace): Promise<Counts>;
  /**
   * Coverage requirements: for each count, the minimum fraction of seeds in which it must be above
   * 0. A run of 100 seeds or more fails if one is not met.
   */
  readonly required: Readonly<Record<string, number>>;
}

/** The outcome of one seed. */
export interface Outcome {
  readonly seed: number;
  /** Hash of everything that happened, up to the failure if there was one. */
  readonly hash: string;
  readonly counts: Counts;
  readonly failure: Failure | undefined;
}

/** Why a seed failed, and where to start debugging. */
export interface Failure {
  /** The error, with its stack trace if it has one. */
  readonly error: string;
  /** The kinds of finding, if the scenario threw `Findings`. */
  readonly kinds?: readonly string[];
  readonly setup: readonly string[];
  readonly lastEvents: readonly string[];
}

/** Several failed checks of one seed. The report lists the seeds with each kind. */
export class Findings extends Error {
  override readonly name = "Findings";
  readonly kinds: readonly string[];

  constructor(findings: readonly { readonly kind: string; readonly text: string }[]) {
    const kinds = [...new Set(findings.map(({ kind }) => kind))];
    super([kinds.join(", "), ...findings.map(({ kind, text }) => `  ${kind}: ${text}`)].join("\n"));
    this.kinds = kinds;
  }
}

/** Runs one seed, and captures any error in the outcome. `stray` rejects with uncaught errors. */
export async function outcomeOf(
  scenario: Scenario,
  seed: number,
  makeTrace: () => HashedTrace,
  stray: Promise<never> = new Promise(() => undefined),
): Promise<Outcome> {
  const trace = makeTrace();
  try {
    const counts = await Promise.race([scenario.run(seed, trace), stray]);
    return { seed, hash: trace.hash(), counts, failure: undefined };
  } catch (thrown) {
    const error = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
    const { setupLines: setup, lastEvents } = trace;
    const kinds = thrown instanceof Findings && { kinds: thrown.kinds };
    const failure = { error, ...kinds, setup, lastEvents };
    return { seed, hash: trace.hash(), counts: {}, failure };
  }
}

/** A trace that can be compared and printed. */
export interface HashedTrace extends Trace {
  readonly setupLines: readonly string[];
  readonly lastEvents: readonly string[];
  hash(): string;
}
