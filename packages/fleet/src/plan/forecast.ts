import type { GrowthSample } from "@meridian/metrics";
import type { IGrowthBound } from "@meridian/wire";

/**
 * A node resource whose growth is forecast. `tree` and `heap` are what the tree needs of the memory
 * and of the heap; `memory` is the resident memory of the process.
 */
export type Measure = "tree" | "heap" | SampledMeasure;

type SampledMeasure = "nodes" | "data" | "memory" | "disk" | "operations" | "processor";

/** Limits per measure, in znodes, bytes, operations per second or CPU cores. */
export type Bounds = Readonly<Partial<Record<Measure, number>>>;

/** The linear extrapolation of one measure of a node. */
export interface Trend {
  readonly measure: Measure;
  /**
   * Latest value in znodes, bytes, operations per second or CPU cores. For disk, the free bytes.
   */
  readonly now: number;
  /** Change per day. */
  readonly perDay: number;
  readonly limit: number | undefined;
  /**
   * Unix time in milliseconds at which the limit is reached, or undefined if beyond `horizonMs`.
   */
  readonly metMs: number | undefined;
}

/** A node's growth forecast. */
export interface Forecast {
  /** Time that the samples span. */
  readonly spanMs: number;
  /** How far the forecast extends: ten times `spanMs`. */
  readonly horizonMs: number;
  /** Trends per measure; empty if there are too few samples. */
  readonly trends: readonly Trend[];
}

const dayMs = 86_400_000;
/** Minimum history length. With less than a day, the daily load cycle would look like growth. */
const spanMsMin = dayMs;
const samplesMin = 12;
const reach = 10;
/** Maximum number of samples used to compute the slope, which takes quadratic time. */
const comparedMax = 200;

/** A timestamped value. */
type Point = readonly [atMs: number, value: number];

/**
 * Fits a line to each measure of a node's samples, and finds when it reaches its limit. `refusals`
 * are the bounds at which the node refuses growth: a limit in `bounds` cannot lie beyond them.
 */
export function forecast(
  samples: readonly GrowthSample[],
  bounds: Bounds,
  refusals: readonly IGrowthBound[] = [],
  diskFreeBytes?: number,
): Forecast {
  const firstMs = samples[0]?.atMs ?? 0;
  const lastMs = samples.at(-1)?.atMs ?? 0;
  const spanMs = lastMs - firstMs;
  const horizonMs = reach * spanMs;
  if (spanMs < spanMsMin || samples.length < samplesMin) return { spanMs, horizonMs, trends: [] };
  const sampled = Object.entries(seriesOf(samples)).flatMap(([name, points]): readonly Course[] => {
    const measure = name as Measure;
    const now = (measure === "disk" ? diskFreeBytes : undefined) ?? points.at(-1)?.[1];
    if (now === undefined) return [];
    const limit = bounds[measure] ?? (measure === "disk" ? 0 : undefined);
    return [courseOf(measure, now, medianSlope(points) * dayMs, limit)];
  });
  const bounded = refusals.flatMap((bound): readonly Course[] => {
    const { resource, usedBytes, maxBytes, bytesPerZnode, bytesPerDataByte } = bound;
    const needs = samples.map(({ atMs, znodes, dataBytes }): Point => {
      return [atMs, znodes * bytesPerZnode + dataBytes * bytesPerDataByte];
    });
    const perDay = medianSlope(needs) * dayMs;
    if (resource === "tree" || resource === "heap") {
      const limit = Math.min(maxBytes, bounds[resource] ?? Infinity);
      return [courseOf(resource, usedBytes, perDay, limit)];
    }
    const free = sampled.find(({ measure }) => measure === resource);
    if (resource !== "disk" || free === undefined) return [];
    // The free space falls, while the room that the next snapshot needs rises to meet it.
    const { days } = courseOf("disk", maxBytes, free.perDay - perDay, usedBytes);
    const limit = Math.max(0, free.now - (maxBytes - usedBytes));
    const isOwnFirst = free.days === days ? (free.limit ?? 0) > limit : free.days < days;
    return [isOwnFirst ? free : { ...free, limit, days }];
  });
  const rest = sampled.filter(({ measure }) => !bounded.some((it) => it.measure === measure));
  const trends = [...rest, ...bounded].map(({ days, ...course }): Trend => {
    const leftMs = days * dayMs;
    return { ...course, metMs: leftMs <= horizonMs ? Math.round(lastMs + leftMs) : undefined };
  });
  return { spanMs, horizonMs, trends };
}

/** A trend with the days until it reaches its limit, which may be Infinity. */
type Course = Omit<Trend, "metMs"> & { readonly days: number };

function courseOf(measure: Measure, now: number, perDay: number, limit?: number): Course {
  // Free space decreases towards its limit.
  const sign = measure === "disk" ? -1 : 1;
  const left = limit === undefined ? Infinity : (limit - now) * sign;
  const days = left <= 0 ? 0 : perDay * sign > 0 ? left / (perDay * sign) : Infinity;
  return { measure, now, perDay, limit, days };
}

function seriesOf(samples: readonly GrowthSample[]): Record<SampledMeasure, readonly Point[]> {
  const of = (value: (sample: GrowthSample) => number): readonly Point[] => {
    return samples.map((sample) => [sample.atMs, value(sample)]);
  };
  return {
    nodes: of(({ znodes }) => znodes),
    data: of(({ dataBytes }) => dataBytes),
    memory: of(({ memoryBytes }) => memoryBytes),
    // Zero means that the system did not report its free space.
    disk: of(({ diskFreeBytes }) => diskFreeBytes).filter(([, free]) => free > 0),
    operations: rates(samples, ({ operations }) => operations * 1_000),
    processor: rates(samples, ({ cpuMs }) => cpuMs),
  };
}

/** A counter's rate per millisecond between consecutive samples, skipping restarts. */
function rates(
  samples: readonly GrowthSample[],
  counter: (sample: GrowthSample) => number,
): readonly Point[] {
  return samples.flatMap((sample, at): readonly Point[] => {
    const before = samples[at - 1];
    if (before === undefined || sample.uptimeMs <= before.uptimeMs) return [];
    const gain = counter(sample) - counter(before);
    return gain < 0 ? [] : [[sample.atMs, gain / (sample.uptimeMs - before.uptimeMs)]];
  });
}

/**
 * The Theil-Sen estimator: the median slope over all pairs of points. It resists outliers, such as
 * a restart that frees memory or a day with an import.
 */
function medianSlope(points: readonly Point[]): number {
  const step = Math.ceil(points.length / comparedMax);
  const some = points.filter((_, at) => at % step === 0);
  const slopes = some.flatMap(([fromMs, from], at) => {
    return some.slice(at + 1).map(([toMs, to]) => (to - from) / (toMs - fromMs));
  });
  return slopes.toSorted((a, b) => a - b)[slopes.length >> 1] ?? 0;
}
