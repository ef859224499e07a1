/**
 * `worker.ts NAME...`: runs the named workloads, or all if none is named, in this process and
 * prints their cost per operation as JSON. `child.ts` starts it with the required flags.
 */
import { stopTime } from "../still-time.ts";
import { type Case, cases, warmedUp } from "./cases.ts";
import { counters, type Counts, poolBytes } from "./counter.ts";
import { Meters } from "./meters.ts";

/** The average cost per operation of one workload. */
export interface Measured {
  readonly name: string;
  /** Number of operations measured. */
  readonly operations: number;
  readonly counts: Counts;
  /** Calls by function, as "package/file function". */
  readonly calls: Readonly<Record<string, number>>;
}

async function measured(workload: Case): Promise<Measured> {
  const { name, operations } = workload;
  const { ground, run } = await warmedUp(workload);
  const { counts, calls } = await new Meters(ground).measure(() => run(operations));
  const each = (count: number): number => Math.round((count / operations) * 1_000) / 1_000;
  return {
    name,
    operations,
    counts: Object.fromEntries(counters.map((one) => [one, each(counts[one])])) as Counts,
    calls: Object.fromEntries([...calls].map(([of, count]) => [of, each(count)])),
  };
}

Buffer.poolSize = poolBytes;
// Real sockets have real timers, which would fire during their own workload or a later one.
stopTime();

const wanted = process.argv.slice(2);
for (const name of wanted) {
  if (cases.some((one) => one.name === name)) continue;
  const known = cases.map((one) => JSON.stringify(one.name)).join(", ");
  process.stderr.write(`there is no workload ${JSON.stringify(name)}; known are: ${known}\n`);
  process.exit(2);
}
const chosen = cases.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
const results: Measured[] = [];
for (const one of chosen) results.push(await measured(one));
// Pipe writes are asynchronous: exiting now would truncate output beyond the pipe's buffer.
process.stdout.write(JSON.stringify(results), () => process.exit(0));
