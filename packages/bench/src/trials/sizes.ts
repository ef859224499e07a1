/** The parameters that scale the trials. */
export interface TrialSizes {
  /** Number of times that a region's leader is killed. */
  readonly leaderCrashes: number;
  /** Number of times that the primary region is killed. */
  readonly regionLosses: number;
  /** Number of writes whose propagation to other regions and edges is measured. */
  readonly propagatedWrites: number;
  /** Number of reads at an edge. */
  readonly edgeReads: number;
  /** Number of nodes in the largest tree. */
  readonly znodes: number;
  /** Largest number of idle sessions. */
  readonly sessions: number;
  /** Time for which all systems idle before their first second is measured. */
  readonly quietSeconds: number;
  /** Time for which a cluster is under load before its sustained rates are measured. */
  readonly sustainedSeconds: number;
}

const defaults: TrialSizes = {
  leaderCrashes: 3,
  regionLosses: 2,
  propagatedWrites: 300,
  edgeReads: 2_000,
  znodes: 1_000_000,
  sessions: 10_000,
  quietSeconds: 60,
  sustainedSeconds: 60,
};

const variables: Readonly<Record<keyof TrialSizes, string>> = {
  leaderCrashes: "MERIDIAN_BENCH_CRASHES",
  regionLosses: "MERIDIAN_BENCH_REGION_LOSSES",
  propagatedWrites: "MERIDIAN_BENCH_PROPAGATED",
  edgeReads: "MERIDIAN_BENCH_EDGE_READS",
  znodes: "MERIDIAN_BENCH_ZNODES",
  sessions: "MERIDIAN_BENCH_SESSIONS",
  quietSeconds: "MERIDIAN_BENCH_QUIET_SECONDS",
  sustainedSeconds: "MERIDIAN_BENCH_SUSTAINED_SECONDS",
};

/**
 * Reads the trial sizes from environment variables.
 * @throws {RangeError} if a variable is not a positive integer.
 */
export function sizesOf(environment: NodeJS.ProcessEnv): TrialSizes {
  const size = (key: keyof TrialSizes): number => {
    const text = environment[variables[key]];
    if (text === undefined || text === "") return defaults[key];
    const value = Number(text);
    if (Number.isSafeInteger(value) && value > 0) return value;
    throw new RangeError(`${variables[key]} must be a positive integer, found ${text}`);
  };
  return {
    leaderCrashes: size("leaderCrashes"),
    regionLosses: size("regionLosses"),
    propagatedWrites: size("propagatedWrites"),
    edgeReads: size("edgeReads"),
    znodes: size("znodes"),
    sessions: size("sessions"),
    quietSeconds: size("quietSeconds"),
    sustainedSeconds: size("sustainedSeconds"),
  };
}

/** Lists the size variables that are set, as `NAME=value`. */
export function overridesIn(environment: NodeJS.ProcessEnv): readonly string[] {
  const names = Object.values(variables).filter((name) => (environment[name] ?? "") !== "");
  return names.map((name) => `${name}=${environment[name]}`);
}
