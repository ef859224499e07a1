import { expose, type Family } from "@meridian/metrics/family";

/** The answer to a request for `/metrics`, in Prometheus's text format. */
export async function metricsPage(
  families: readonly Family[],
): Promise<{ readonly status: number; readonly type: string; readonly text: string }> {
  const { text } = await expose(families, "prometheus");
  return { status: 200, type: "text/plain; version=0.0.4", text };
}

/** A metric with one value, or none. Its name says whether it is a counter. */
export function single(name: string, help: string, value: number | undefined): Family {
  const type = name.endsWith("_total") ? "counter" : "gauge";
  return { name, help, type, samples: value === undefined ? [] : [{ value }] };
}
