import { parseArgs } from "node:util";
import { baselineOf } from "../baseline/record.ts";
import { measure, measureBaseline } from "./child.ts";
import { grown, summaryOf } from "./comparison.ts";
import { counters } from "./counter.ts";
import type { Measured } from "./worker.ts";

const usage = `Counts what fixed workloads take, and compares with the baseline.

  npm run benchmark:counts -- [NAME...] [--baseline] [--functions]

  NAME          workloads; default: all
  --baseline    prints the counts of the baseline instead
  --functions   prints calls by function: compare with --baseline to see what was added

Status: 0; 1 when a count is over budget; 2 when nothing could be counted.
`;

/** Runs the command. @returns the exit code. */
async function main(argv: readonly string[]): Promise<number> {
  const flag = { type: "boolean" } as const;
  const { values, positionals } = parseArgs({
    args: [...argv],
    options: { baseline: flag, functions: flag, help: flag },
    allowPositionals: true,
  });
  if (values.help === true) {
    process.stdout.write(usage);
    return 0;
  }
  const measured = await (values.baseline === true ? measureBaseline : measure)(positionals);
  if (values.functions === true) process.stdout.write(functionsOf(measured));
  else process.stdout.write(tableOf(measured));
  const lines = grown(await baselineOf("counts"), measured.map(summaryOf));
  for (const line of lines) process.stderr.write(`${line}\n`);
  return lines.length === 0 ? 0 : 1;
}

/** Formats the results with one column per workload. */
function tableOf(measured: readonly Measured[]): string {
  const width = Math.max(...counters.map((counter) => counter.length)) + 2;
  const widths = measured.map(({ name }) => Math.max(name.length, 8) + 2);
  const row = (first: string, cells: readonly string[]): string => {
    const padded = cells.map((cell, place) => cell.padStart(widths[place] ?? 0));
    return `${first.padEnd(width)}${padded.join("")}\n`;
  };
  const head = row(
    "per operation",
    measured.map(({ name }) => name),
  );
  const rows = counters.map((counter) =>
    row(
      counter,
      measured.map(({ counts }) => String(counts[counter])),
    ),
  );
  return head + rows.join("");
}

function functionsOf(measured: readonly Measured[]): string {
  return measured
    .map(({ name, calls }) => {
      const sorted = Object.entries(calls).toSorted(([a], [b]) => (a < b ? -1 : 1));
      return `${name}\n${sorted.map(([key, count]) => `  ${key} ${count}\n`).join("")}`;
    })
    .join("");
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 2;
}
