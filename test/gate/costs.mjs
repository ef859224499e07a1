/**
 * The table of what each test file costs, as `meter.ts` measured it.
 * @typedef {{ seconds: number, cpuSeconds: number, processes: number }} Cost
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const path = join(import.meta.dirname, "costs.tsv");
const heading = "file\tseconds\tcpuSeconds\tprocesses\n";

/** @returns {Map<string, Cost>} by the file's path from the repository's root. */
export function readCosts() {
  const [, ...rows] = readFileSync(path, "utf8").trim().split("\n");
  return new Map(
    rows.map((row) => {
      const [file, ...figures] = row.split("\t");
      const [seconds, cpuSeconds, processes] = figures.map(Number);
      return [file, { seconds, cpuSeconds, processes }];
    }),
  );
}

/** Replaces the rows of the measured files, and drops those that are not in `files`. */
export function recordCosts(files, measured) {
  const costs = new Map([...readCosts(), ...measured]);
  const rows = files
    .filter((file) => costs.has(file))
    .map((file) => {
      const { seconds, cpuSeconds, processes } = costs.get(file);
      return `${file}\t${seconds.toFixed(1)}\t${cpuSeconds.toFixed(1)}\t${processes}\n`;
    });
  writeFileSync(path, heading + rows.join(""));
}
