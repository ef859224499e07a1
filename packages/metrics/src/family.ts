import { durationBoundsSeconds, type Timings } from "@meridian/serving";
import type { Metric } from "prom-client";

/** One measured value. `suffix` selects a histogram series: `_bucket`, `_sum` or `_count`. */
export interface Sample {
  readonly labels?: Readonly<Record<string, string | number>>;
  readonly value: number;
  readonly suffix?: "_bucket" | "_sum" | "_count";
}

/** The samples of one metric. The name ends in the unit, or in `_total` for a counter. */
export interface Family {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge" | "histogram";
  readonly samples: readonly Sample[];
  /** Whether the name and the type are shown even without a sample. */
  readonly isAlwaysListed?: boolean;
}

/** The exposition formats that a scraper may request. */
export type Exposition = "prometheus" | "openmetrics";

/** Renders metric families in a text exposition format. */
export async function expose(
  families: readonly Family[],
  format: Exposition,
): Promise<{ readonly contentType: string; readonly text: string }> {
  // Loaded lazily, because many nodes are never scraped.
  const { Registry } = await import("prom-client");
  const registry = new Registry<typeof Registry.OPENMETRICS_CONTENT_TYPE>();
  registry.setContentType(
    format === "openmetrics"
      ? Registry.OPENMETRICS_CONTENT_TYPE
      : (Registry.PROMETHEUS_CONTENT_TYPE as never),
  );
  for (const family of families) {
    if (family.samples.length > 0 || family.isAlwaysListed)
      registry.registerMetric(metricOf(family));
  }
  return { contentType: registry.contentType, text: await registry.metrics() };
}

/** The series of a histogram of durations. */
export function histogramOf(timings: Timings, labels: Sample["labels"] = {}): readonly Sample[] {
  const { buckets, seconds, count } = timings.read();
  return [
    ...buckets.map(({ le, count: value }): Sample => ({
      labels: { ...labels, le },
      value,
      suffix: "_bucket",
    })),
    { labels, value: seconds, suffix: "_sum" },
    { labels, value: count, suffix: "_count" },
  ];
}

/** The series of a histogram that an `OperationMeter` has counted. */
export function durationsOf(
  { buckets, seconds }: { readonly buckets: readonly number[]; readonly seconds: number },
  labels: Sample["labels"] = {},
): readonly Sample[] {
  let sum = 0;
  const bounded = buckets.map((count, at): Sample => {
    const le = durationBoundsSeconds[at] ?? "+Inf";
    return { labels: { ...labels, le }, value: (sum += count), suffix: "_bucket" };
  });
  return [
    ...bounded,
    { labels, value: seconds, suffix: "_sum" },
    { labels, value: sum, suffix: "_count" },
  ];
}

/** Adapts a family for the registry. The registry renames counters, so `get` rereads the name. */
function metricOf({ name, help, type, samples }: Family): Metric {
  const metric = {
    name,
    type,
    get: () => ({
      name: metric.name,
      help,
      type,
      values: samples.map(({ labels = {}, value, suffix }) => ({
        labels,
        value,
        ...(suffix === undefined ? {} : { metricName: `${name}${suffix}` }),
      })),
    }),
  };
  return metric as unknown as Metric;
}
