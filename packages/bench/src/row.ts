import type { PeerName, Place, System, SystemName } from "./system.ts";
import type { LoadResult, Workload } from "./workload.ts";

/**
 * One row of the comparison: a figure for each system, and a goal for Meridian. Rows are listed in
 * `rows.ts`. A row that needs more than a shared cluster creates its setup through its `Stage`.
 */
export interface Row {
  /** The row's name in kebab case, as passed to `--only`. */
  readonly name: string;
  /** The title shown in the table. */
  readonly title: string;
  /** Unit of the figure: "op/s", "ms", … */
  readonly unit: string;
  readonly better: "higher" | "lower";
  /** The goal, as displayed in the table. */
  readonly goal: string;
  readonly systems: readonly SystemName[];
  /** The front door through which the load is sent to Meridian. By default, the SDK is used. */
  readonly door?: PeerName;
  /** Whether the row runs on one server with a core to itself, instead of on three voters. */
  readonly isSolo?: boolean;
  /** The state of the clusters, if the row measures a rate that is reported in both states. */
  readonly state?: ClusterState;
  /**
   * Name of the row's group. Its rows are measured in the same turns, and share work via `once`.
   */
  readonly group?: string;
  /** Maximum number of rounds, for a slow measurement that already takes many samples per round. */
  readonly roundsMax?: number;
  /**
   * Measures a system while it is warm. All systems then idle through one common quiet time, and
   * `measure` receives this result as `warm`.
   */
  readonly beforeQuiet?: (stage: Stage) => Promise<Measurement>;
  /**
   * Measures one figure.
   * @throws {Unmeasured} if the system does not support the operation.
   */
  measure(stage: Stage, warm?: Measurement): Promise<Measurement>;
  /**
   * Returns whether the goal is met, or null if it cannot be decided, as when a peer is missing.
   */
  readonly judge: (outcome: Outcome) => boolean | null;
}

/**
 * How much load a cluster has had, which matters to a server with a JIT compiler. A `fresh` cluster
 * has had only its rehearsal and the earlier rows. A `sustained` one has had a minute of load more.
 */
export type ClusterState = "fresh" | "sustained";

/** A figure and its supporting details. */
export interface Measurement {
  readonly value: number;
  /** CPU time per operation in microseconds, if the figure is a rate. */
  readonly processorUs?: number;
  /** JSON-serializable details, such as CPU usage, percentiles and samples. */
  readonly details?: Readonly<Record<string, unknown>>;
}

/** Each system's median over the rounds, or null if it has no figure. */
export type Figures = Readonly<Record<SystemName, number | null>>;

/** The measurement of one turn. */
export interface Sample extends Measurement {
  readonly round: number;
  readonly details: Readonly<Record<string, unknown>>;
}

/** The result of all rounds of a row. */
export interface Outcome extends Figures {
  /**
   * The factor by which Meridian outperforms each peer, as the median of the per-round ratios. A
   * ratio above 1 favours Meridian, whether higher or lower figures are better.
   */
  readonly ratios: Readonly<Record<PeerName, number | null>>;
  readonly samples: Readonly<Record<SystemName, readonly Sample[]>>;
}

/** The environment in which a row measures one system in one round. */
export interface Stage {
  readonly system: SystemName;
  readonly round: number;
  /** Number of rounds of the comparison. */
  readonly rounds: number;
  /** Duration of the measured load. */
  readonly seconds: number;
  /** Warm-up time: the full duration in the first round, and at most `rampUpSeconds` afterwards. */
  readonly warmUpSeconds: number;
  readonly signal: AbortSignal;
  /** The `meridian` program, to be run with `process.execPath`. */
  readonly program: string;
  /** Returns the cluster that is reused across rounds and rows. It holds `standardKeys` keys. */
  cluster(): Promise<System>;
  /** Starts a new cluster for the caller's exclusive use. All shared clusters are stopped first. */
  ownCluster(): Promise<System>;
  /**
   * Allocates an empty directory and free ports for a custom setup. They are released at the end of
   * the turn. All shared clusters are stopped first.
   */
  place(): Promise<Place>;
  /** Runs a workload and records the CPU time of the servers and of the loader. */
  load(system: System, workload: Workload): Promise<MeasuredLoad>;
  /** Runs `work` once per turn, and shares the result among the rows of a group. */
  once<T>(key: string, work: () => Promise<T>): Promise<T>;
  /** Prints a line of progress. */
  say(line: string): void;
}

/** The result of a workload and its CPU usage. */
export interface MeasuredLoad extends LoadResult {
  readonly operationsPerSecond: number;
  /** CPU usage of the loader, where 1 is one core. */
  readonly loaderShare: number;
  /** Total CPU usage of all servers, where 1 is one core. */
  readonly serversShare: number;
  readonly serverProcessorUsPerOperation: number;
}

/** Warm-up time for a repeated load: long enough to fill the queues and to reach the leader. */
export const rampUpSeconds = 0.3;

/** Default size of a value. */
export const standardValueBytes = 256;
/** Default number of keys. */
export const standardKeys = 10_000;
