import type { FleetStatus, NodeView, StoreHealth } from "@meridian/admin";
import { type LatencyBucket, percentileMs, sumBuckets } from "./latency.ts";
import { type StoreLines, storeLines, type StoreSamples, storeSamples } from "./store-samples.ts";

/** The counters of a node since it started. */
export interface NodeUsage {
  readonly uptimeMs: number;
  readonly operations: readonly { readonly count: number }[];
  readonly vitals?: NodeVitals | undefined;
}

/** The errors, latency histogram and disk space that a node reports. */
export interface NodeVitals {
  readonly errors: readonly { readonly code: string; readonly count: number }[];
  readonly latencies: readonly Omit<LatencyBucket, "aboveUs">[];
  /** Free disk space; negative if unknown. */
  readonly diskFreeBytes: number;
}

/** The name of a charted metric. `requests` and `errors` are rates per second. */
export type Figure =
  | "requests"
  | "errors"
  | "p50Ms"
  | "p99Ms"
  | "p999Ms"
  | "diskFreeBytes"
  | "memoryBytes"
  | "globalAgeMs";

/** The metrics of one region or node, with one value per timestamp. Null marks a gap. */
interface Series extends Readonly<Record<Figure, readonly (number | null)[]>> {
  readonly name: string;
  /** For each timestamp, whether some nodes did not respond, so that the values leave them out. */
  readonly isPartial: readonly boolean[];
}

/** The span of a chart, and the times of its samples. */
export interface Timeline {
  readonly fromMs: number;
  readonly toMs: number;
  readonly atMs: readonly number[];
}

/** The response of `/api/history`. */
export interface Charted extends Timeline {
  readonly lines: readonly Series[];
}

/** The response of `/api/history` for a store. */
export interface StoreChart extends Timeline {
  readonly figures: StoreLines;
}

/** Selects one node or the nodes of one region. With neither, there is one line per region. */
export interface Scope {
  readonly region?: string | undefined;
  readonly node?: string | undefined;
}

/** One sample of a node's metrics. Rates and latencies cover the time since the previous sample. */
interface Sample {
  readonly node: string;
  readonly region: string;
  readonly hasResponded: boolean;
  readonly requests?: number | undefined;
  readonly errors?: number | undefined;
  readonly latencies?: readonly LatencyBucket[] | undefined;
  readonly diskFreeBytes: number | undefined;
  readonly memoryBytes: number | undefined;
  readonly globalAgeMs: number | undefined;
}

interface Tick {
  readonly atMs: number;
  readonly samples: readonly Sample[];
  readonly stores: StoreSamples;
}

/** Interval between samples. */
export const samplePeriodMs = 5_000;
/** How long samples are kept. */
export const historyMs = 3_600_000;
/** Samples further apart than this are drawn with a gap between them. */
const gapMs = 3 * samplePeriodMs;
/** Tolerance for timer jitter. A poll that is early by at most this much counts as on time. */
const earlyMs = 500;
/** Latency window. Nodes sample one in sixteen operations, too few for a percentile per period. */
const latencyWindowMs = 30_000;
/** The age that a node reports for a copy that it has not confirmed since it started. */
const neverMs = 2 ** 40;
/** Error codes of conditional operations, which recipes such as locks cause routinely. */
const expectedCodes = new Set(["NO_NODE", "NODE_EXISTS", "BAD_VERSION", "NOT_EMPTY"]);

/**
 * Keeps the last hour of the nodes' and the stores' metrics in memory. An unknown value is never
 * shown as zero.
 */
export class MetricHistory {
  #ticks: readonly Tick[] = [];
  #usages: ReadonlyMap<string, NodeUsage> = new Map();

  /** The counters of the last sample, by node. */
  get usages(): ReadonlyMap<string, NodeUsage> {
    return this.#usages;
  }

  /** Whether a period has passed since the last sample, or the clock was set back. */
  isDue(nowMs: number): boolean {
    const lastMs = this.#ticks.at(-1)?.atMs ?? -Infinity;
    return nowMs < lastMs || nowMs - lastMs >= samplePeriodMs - earlyMs;
  }

  /** Adds a sample of every node and store. `usages` omits the nodes that did not respond. */
  record(
    { nodes }: FleetStatus,
    usages: ReadonlyMap<string, NodeUsage>,
    atMs: number,
    stores: readonly StoreHealth[] = [],
  ): void {
    const kept = this.#ticks.filter((tick) => tick.atMs > atMs - historyMs && tick.atMs < atMs);
    const lastMs = kept.at(-1)?.atMs ?? -Infinity;
    const isAdjacent = atMs - lastMs <= gapMs;
    if (!isAdjacent && kept.length > 0)
      kept.push({ atMs: lastMs + samplePeriodMs, samples: [], stores: new Map() });
    const samples = nodes.map((node): Sample => {
      const usage = usages.get(node.node);
      const before = isAdjacent ? this.#usages.get(node.node) : undefined;
      return { ...gaugesOf(node, usage), ...(usage && before && ratesOf(before, usage)) };
    });
    this.#ticks = [...kept, { atMs, samples, stores: storeSamples(stores) }];
    this.#usages = usages;
  }

  /** Returns the lines of a scope between two times. */
  chart({ region, node }: Scope, fromMs: number, toMs: number): Charted {
    const ticks = this.#ticks.filter(({ atMs }) => atMs >= fromMs - latencyWindowMs);
    const atMs = ticks.map((tick) => tick.atMs);
    const groups = new Map<string, Sample[][]>();
    for (const [index, { samples }] of ticks.entries()) {
      for (const sample of samples) {
        if ((region ?? sample.region) !== sample.region) continue;
        if ((node ?? sample.node) !== sample.node) continue;
        const name = (region ?? node) === undefined ? sample.region : sample.node;
        const group = groups.get(name) ?? ticks.map((): Sample[] => []);
        groups.set(name, group);
        group[index]?.push(sample);
      }
    }
    const lines = [...groups].map(([name, group]) => lineOf(name, atMs, group));
    return { fromMs, toMs, atMs, lines };
  }

  /** Returns the lines of a store between two times. */
  chartStore(name: string, fromMs: number, toMs: number): StoreChart {
    const ticks = this.#ticks.filter(({ atMs }) => atMs >= fromMs - samplePeriodMs);
    const series = ticks.map(({ stores }) => stores);
    return { fromMs, toMs, atMs: ticks.map(({ atMs }) => atMs), figures: storeLines(name, series) };
  }
}

/** Returns the free disk space that a node reports, if any. */
export function diskFreeBytesOf(usage: NodeUsage | undefined): number | undefined {
  const bytes = usage?.vitals?.diskFreeBytes ?? -1;
  return bytes < 0 ? undefined : bytes;
}

function gaugesOf({ node, region, status }: NodeView, usage: NodeUsage | undefined): Sample {
  const ageMs = status?.mirrors.find(({ origin }) => origin === "global")?.stalenessMs;
  return {
    node,
    region,
    hasResponded: usage !== undefined,
    diskFreeBytes: diskFreeBytesOf(usage),
    memoryBytes: status?.memoryBytes,
    globalAgeMs: ageMs !== undefined && ageMs < neverMs ? ageMs : undefined,
  };
}

/** Returns the change between two readings, or no values if the node restarted in between. */
function ratesOf(before: NodeUsage, now: NodeUsage): Partial<Sample> {
  const seconds = (now.uptimeMs - before.uptimeMs) / 1_000;
  const operations = total(now.operations) - total(before.operations);
  if (seconds <= 0 || operations < 0) return {};
  const requests = operations / seconds;
  const earlier = before.vitals;
  const later = now.vitals;
  if (earlier === undefined || later === undefined) return { requests };
  const errors = (failures(later) - failures(earlier)) / seconds;
  const latencies = later.latencies
    .map(({ boundUs, count }, index) => {
      const aboveUs = later.latencies[index - 1]?.boundUs ?? 0;
      return { aboveUs, boundUs, count: count - (earlier.latencies[index]?.count ?? 0) };
    })
    .filter(({ count }) => count !== 0);
  if (errors < 0 || latencies.some(({ count }) => count < 0)) return {};
  return { requests, errors, latencies };
}

function failures({ errors }: NodeVitals): number {
  return total(errors.filter(({ code }) => !expectedCodes.has(code)));
}

function total(counted: readonly { readonly count: number }[]): number {
  return counted.reduce((sum, { count }) => sum + count, 0);
}

/** Combines the samples at each timestamp: rates are summed, and gauges use the worst node. */
function lineOf(name: string, atMs: readonly number[], group: readonly Sample[][]): Series {
  const combined = (figure: keyof Sample & Figure, combine: (...values: number[]) => number) =>
    group.map((samples) => {
      const values = samples.flatMap((sample) => sample[figure] ?? []);
      return values.length === 0 ? null : rounded(combine(...values));
    });
  const timed = group.map((samples) => sumBuckets(samples.flatMap((it) => it.latencies ?? [])));
  const windows = atMs.map((endMs, index) => {
    if (group[index]?.some(({ latencies }) => latencies !== undefined) !== true) return [];
    const first = atMs.findIndex((ms) => ms > endMs - latencyWindowMs);
    return sumBuckets(timed.slice(first, index + 1).flat());
  });
  const percentile = (share: number) =>
    windows.map((buckets) => {
      const ms = percentileMs(buckets, share);
      return ms === undefined ? null : rounded(ms);
    });
  return {
    name,
    isPartial: group.map((samples) => samples.some(({ hasResponded }) => !hasResponded)),
    requests: combined("requests", add),
    errors: combined("errors", add),
    p50Ms: percentile(0.5),
    p99Ms: percentile(0.99),
    p999Ms: percentile(0.999),
    diskFreeBytes: combined("diskFreeBytes", Math.min),
    memoryBytes: combined("memoryBytes", Math.max),
    globalAgeMs: combined("globalAgeMs", Math.max),
  };
}

function add(...values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100;
}
