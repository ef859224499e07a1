/** The load on the nodes that serve a region's clients. */
export interface RegionLoad {
  readonly region: string;
  /** Client reads per second, summed over the nodes. */
  readonly readsPerSecond: number;
  /** The p99 event loop delay of the busiest node, in milliseconds. */
  readonly delayMs: number;
  /** Number of members that are not autoscaled: voters and permanent observers. */
  readonly fixed: number;
  /** Autoscaled observers, oldest first. */
  readonly extra: readonly string[];
}

/** Per-node capacity and the limit on autoscaled observers. */
export interface ScalePolicy {
  /** Maximum reads per second that one node should serve. */
  readonly reads: number;
  /** Event loop delay above which a node counts as overloaded, in milliseconds. */
  readonly delayMs: number;
  /** Maximum autoscaled observers per region. */
  readonly max: number;
}

/** An observer is removed only if the load fits in this fraction of the remaining capacity. */
const calmShare = 0.7;

/**
 * Returns the desired number of autoscaled observers in a region. The thresholds for adding and
 * removing differ, which prevents flapping.
 */
export function wantedObservers(load: RegionLoad, { reads, delayMs, max }: ScalePolicy): number {
  const { readsPerSecond, fixed, extra } = load;
  const needed = (capacity: number): number => Math.ceil(readsPerSecond / capacity) - fixed;
  const isLate = load.delayMs > delayMs;
  const least = Math.max(needed(reads), isLate ? extra.length + 1 : 0);
  const most = isLate ? extra.length + 1 : Math.max(0, needed(reads * calmShare));
  // Keep the current count if it is within the bounds.
  return Math.min(max, Math.max(least, Math.min(extra.length, most)));
}
