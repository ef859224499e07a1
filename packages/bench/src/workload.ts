/**
 * The load that a loader puts on a cluster. It is the same for every system.
 *
 * | kind          | loop                                                                     |
 * | ------------- | ------------------------------------------------------------------------ |
 * | `create`      | creates the missing keys and then ends, regardless of `seconds`          |
 * | `write`       | overwrites one key after another, and retries failed writes              |
 * | `read`        | reads from the connected server, with the system's default consistency   |
 * | `strict-read` | issues reads that see every write acknowledged before they were sent     |
 * | `paced-write` | writes at `ratePerSecond`, whether or not earlier writes have completed  |
 * | `lock`        | each connection acquires one common fair lock, and releases it at once   |
 * | `fan-out`     | changes one key `changes` times; each change must reach all `watchers`   |
 */
export interface Workload {
  readonly kind: "create" | "write" | "read" | "strict-read" | "paced-write" | "lock" | "fan-out";
  /** Number of clients, each with its own connection and, if the system has them, a session. */
  readonly connections: number;
  /** Number of operations in flight, in total over all connections. */
  readonly outstanding: number;
  /** Total rate of `paced-write` across all connections. */
  readonly ratePerSecond?: number;
  readonly valueBytes: number;
  /** Number of keys that operations cycle through. All kinds but `create` expect them to exist. */
  readonly keys: number;
  /** Duration of the warm-up, which is not measured. */
  readonly warmUpSeconds: number;
  /** Duration of the measured load. */
  readonly seconds: number;
  /**
   * For `fan-out`, the number of clients that watch the key. Each has its own session, if the
   * system has sessions, because several watches in one session would share one notification. If
   * sessions can share a connection, they are distributed across `connections`.
   */
  readonly watchers?: number;
  /** Number of consecutive changes that `fan-out` makes to the key. */
  readonly changes?: number;
}

/** The result of a workload, excluding its warm-up. */
export interface LoadResult {
  /** Number of successful operations or, for `fan-out`, of notifications received. */
  readonly operations: number;
  /** Number of operations that were refused or lost. */
  readonly failures: number;
  /** Duration of the measurement. */
  readonly seconds: number;
  /**
   * Microseconds from sending an operation to its response. For `paced-write`, latency starts when
   * the write was due. For `fan-out`, it lasts until the change reaches the last watcher.
   */
  readonly latencyUs: Latency;
  /** CPU time of the loader, summed over all its threads. */
  readonly processorMs: number;
  /** Longest time without a successful response on any connection. */
  readonly longestGapMs: number;
  /** When events happened, on the machine's monotonic clock, if two processes share the work. */
  readonly timesMs?: readonly number[];
  /** Every call, in the order of their start, if the load records them. */
  readonly calls?: readonly TimedCall[];
}

/** One call, on the machine's monotonic clock. */
export interface TimedCall {
  readonly beganMs: number;
  readonly endedMs: number;
  /** Whether it was acknowledged before its deadline. */
  readonly isDone: boolean;
}

/** Percentiles of latencies, in microseconds. */
export interface Latency {
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
}

/** Callbacks and cancellation for a running workload. */
export interface LoadEvents {
  /** Aborts the load. `run` then rejects with the abort reason. */
  readonly signal: AbortSignal;
  /** Called once, when the warm-up ends and the measurement starts. */
  readonly onMeasuring?: () => void;
  /**
   * Called when the measurement ends, before the loader drains its load and closes its sessions.
   */
  readonly onMeasured?: () => void;
}
