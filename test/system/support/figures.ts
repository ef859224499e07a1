/** Prints a measurement for the log of a run. It promises nothing: only an assertion can. */
export function printFigure(what: string, figure: string): void {
  console.info(`${what}: ${figure}`);
}

/** Prints a distribution of times. */
export function printTimes(what: string, timesMs: readonly number[]): void {
  const rounded = [0.5, 0.99, 1].map((part) => percentile(timesMs, part).toFixed(1));
  const [median, high, most] = rounded;
  printFigure(what, `p50 ${median} ms, p99 ${high} ms, most ${most} ms (${timesMs.length} times)`);
}

/** A quantile of the times; 0.5 is the median. NaN if there are none. */
function percentile(timesMs: readonly number[], part: number): number {
  const sorted = timesMs.toSorted((a, b) => a - b);
  const index = Math.ceil(part * sorted.length) - 1;
  return sorted[Math.max(0, index)] ?? Number.NaN;
}

/** Runs some work, and returns its result and duration. */
export async function timed<T>(
  work: () => Promise<T>,
): Promise<{ readonly value: T; readonly elapsedMs: number }> {
  const startedMs = performance.now();
  const value = await work();
  return { value, elapsedMs: performance.now() - startedMs };
}

/** The sum of the series that match a pattern, at the host:port of a node's metrics. */
export async function counted(address: string, series: RegExp): Promise<number> {
  const page = await (await fetch(`http://${address}/metrics`)).text();
  const lines = page.split("\n").filter((line) => series.test(line));
  return lines.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}
