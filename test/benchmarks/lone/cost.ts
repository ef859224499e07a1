import { execFile } from "node:child_process";
import type { Sources } from "../baseline/baseline.ts";
import { growthOf, isOverBudget } from "../baseline/budget.ts";
import { loaders } from "../counts/child.ts";

/** Calls of one function: its file, its name and their number. */
export type Calls = readonly [file: string, name: string, count: number];

/** What a server did during a count. */
export interface Total {
  readonly calls: readonly Calls[];
  readonly bytes: number;
  /** Number of garbage collections. After one, `bytes` is too low. */
  readonly collections: number;
}

/** What one operation takes on one server. */
export interface Cost {
  readonly calls: number;
  /** Number of different functions. */
  readonly functions: number;
  /** Memory allocated for objects and buffers. */
  readonly bytes: number;
}

/** Costs by operation and role, each with the calls that make it up. */
export type Counted = Record<string, Cost & { readonly each: readonly Calls[] }>;

/** The worker's exit status if a count was disturbed, as by a cluster that could not work. */
export const unsettledStatus = 3;

const startsMax = 3;

/** The disk may finish before or after a socket does, which moves a few calls of the event loop. */
const resolution: Cost = { calls: 20, functions: 5, bytes: 3_000 };

/** Divides a total. Functions that most operations do not call belong to the counting itself. */
export function perOperation({ calls, bytes }: Total, operations: number): Counted[string] {
  const each = calls
    .map(([place, name, count]): Calls => [place, name, count / operations])
    .filter(([, , count]) => count > 0.5);
  const sum = each.reduce((all, [, , count]) => all + count, 0);
  return {
    calls: Math.round(sum),
    functions: each.length,
    bytes: Math.round(bytes / operations),
    each,
  };
}

/** Counts all lone operations, in a child process. */
export function count(sources: Sources = {}, starts = 1): Promise<Counted> {
  const worker = `${import.meta.dirname}/worker.ts`;
  const argv = [...loaders, worker];
  const env = { ...process.env, ...sources };
  return new Promise((resolve, reject) => {
    execFile(process.execPath, argv, { env, maxBuffer: 1 << 26 }, (error, output, errors) => {
      if (error === null) resolve(JSON.parse(output) as Counted);
      else if (error.code === unsettledStatus && starts < startsMax) {
        resolve(count(sources, starts + 1));
      } else reject(new Error(`counting failed: ${errors}`, { cause: error }));
    });
  });
}

/** Returns one line for each count that is over budget. */
export function grown(
  was: Readonly<Record<string, Cost>>,
  is: Readonly<Record<string, Cost>>,
): readonly string[] {
  return Object.entries(is).flatMap(([name, cost]) =>
    (["calls", "functions", "bytes"] as const).flatMap((counter) => {
      const former = was[name]?.[counter] ?? 0;
      const isGrown = isOverBudget(former, cost[counter], resolution[counter]);
      return isGrown ? [`${name}: ${counter} ${growthOf(former, cost[counter])}`] : [];
    }),
  );
}
