import { growthOf, isOverBudget } from "../baseline/budget.ts";
import { type Counter, counters, type Counts, exactCounters, poolBytes } from "./counter.ts";
import type { Measured } from "./worker.ts";

/** One in a hundred operations: a heartbeat may fall just inside a count, or just outside. */
const resolution = 0.01;
/** Memory is allocated in chunks, so a total can vary this much with where the last one began. */
const pieceBytes = 2 * poolBytes;
const memory = new Set<Counter>(["heapBytes", "bufferBytes"]);

/** Work that the baseline leaves undone, by workload. Empty this when the baseline moves. */
const owedByBaseline: Readonly<Record<string, Partial<Counts>>> = {
  // The SDK copies the caller's value of 256 bytes, so that the caller may reuse its buffer.
  "write by promises": { bufferBytes: 256 },
};

/** What a comparison needs of a measurement. */
export interface Summary extends Omit<Measured, "calls"> {
  /** Calls by package. */
  readonly packages: Readonly<Record<string, number>>;
}

/** Sums a measurement's calls by package. */
export function summaryOf({ calls, ...totals }: Measured): Summary {
  const packages: Record<string, number> = {};
  for (const [key, count] of Object.entries(calls)) {
    const name = key.slice(0, key.indexOf("/"));
    packages[name] = Math.round(((packages[name] ?? 0) + count) * 1_000) / 1_000;
  }
  return { ...totals, packages };
}

/** Returns one line for each count that is over budget. Both lists have the same workloads. */
export function grown(was: readonly Summary[], is: readonly Summary[]): readonly string[] {
  return is.flatMap((one) => {
    const found = was.find(({ name }) => name === one.name);
    if (found === undefined) throw new Error(`"${one.name}" has no counts to compare with`);
    const former = withOwed(found);
    return overBudget(former, one).map((counter) => {
      const growth = growthOf(former.counts[counter], one.counts[counter]);
      const where = counter === "calls" ? whereGrown(former, one) : "";
      return `${one.name}: ${counter} ${growth}${where}`;
    });
  });
}

function withOwed(summary: Summary): Summary {
  const owed = owedByBaseline[summary.name] ?? {};
  const sums = counters.map((counter) => [counter, summary.counts[counter] + (owed[counter] ?? 0)]);
  return { ...summary, counts: Object.fromEntries(sums) as Counts };
}

/** Lists the counters of one workload that are over budget. Exact counters have none. */
export function overBudget(
  was: Pick<Summary, "counts">,
  is: Omit<Summary, "packages">,
): readonly Counter[] {
  return counters.filter((counter) => {
    if (exactCounters.includes(counter)) return false;
    const least = memory.has(counter) ? pieceBytes / is.operations : resolution;
    return isOverBudget(was.counts[counter], is.counts[counter], least);
  });
}

/** Lists the packages whose call counts have increased. */
function whereGrown({ packages: former }: Summary, is: Summary): string {
  return Object.entries(is.packages)
    .filter(([name, calls]) => calls > (former[name] ?? 0))
    .map(([name, calls]) => `, ${name} ${former[name] ?? 0} → ${calls}`)
    .join("");
}
