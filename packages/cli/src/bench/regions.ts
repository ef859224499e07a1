import {
  type Column,
  compareFailovers,
  compareRegions,
  embedRegions,
  failoverColumns,
  failoverMarkdownOf,
  failoverMarkers,
  failoverRows,
  isMarked,
  missingForRegions,
  regionCaveatsOf,
  regionCellsOf,
  regionColumns,
  regionMarkdownOf,
  regionMarkers,
  type RegionReport,
  regionRows,
  replaceMarked,
} from "@meridian/bench";
import { listOf, visible } from "@meridian/input";
import { version } from "@meridian/server/version";

import { CommandError, usageError } from "../failure/command-error.ts";
import { type ExitCode, exitCodes } from "../failure/exit-code.ts";
import { note } from "../output/print.ts";
import { table } from "../output/table.ts";
import {
  chosenRows,
  type ComparisonKind,
  program,
  type Result,
  runComparison,
} from "./comparison.ts";
import type { CompareOptions } from "./options.ts";
import { readRegionReport } from "./report-file.ts";

const acrossRegions: ComparisonKind<RegionReport> = {
  markers: regionMarkers,
  isMarked: (page) => isMarked(page, regionMarkers),
  measure,
  read: readRegionReport,
  text: textOf,
  markdown: regionMarkdownOf,
  embed: embedRegions,
};

const ofFailovers: ComparisonKind<RegionReport> = {
  ...acrossRegions,
  markers: failoverMarkers,
  isMarked: (page) => isMarked(page, failoverMarkers),
  text: (report) => textOf(report, false),
  markdown: failoverMarkdownOf,
  embed: (page, report) => replaceMarked(page, failoverMarkers, failoverMarkdownOf(report)),
};

/** Implements `meridian bench compare --regions`. */
export function compare(options: CompareOptions): Promise<ExitCode> {
  if (options.from !== undefined && options.systems !== undefined) {
    throw usageError("--systems selects what to measure, and cannot be used with --from");
  }
  return runComparison(options.failover ? ofFailovers : acrossRegions, options);
}

async function measure(
  options: CompareOptions,
  directory: string,
  signal: AbortSignal,
): Promise<Result<RegionReport>> {
  const { failover, only, trials = 10 } = options;
  const choice = failover
    ? { trials, rows: chosenRows(failoverRows, only) }
    : { rows: chosenRows(regionRows, only) };
  const columns = chosenColumns(failover ? failoverColumns : regionColumns, options.systems);
  const missing = missingForRegions(columns);
  if (missing.length > 0)
    throw new CommandError(exitCodes.failure, "UNSUPPORTED", missing.join("; "));
  const { seconds, warmUp: warmUpSeconds } = options;
  const shared = {
    columns,
    seconds,
    warmUpSeconds,
    directory,
    program,
    version: version(),
    signal,
    say: (line: string) => note(line),
  };
  const report = await (choice.trials === undefined
    ? compareRegions({ ...shared, ...choice })
    : compareFailovers({ ...shared, ...choice }));
  const cells = report.rows.flatMap((row) => Object.values(row.cells));
  return { report, hasFailed: cells.some((cell) => "failure" in cell) };
}

function chosenColumns(all: readonly Column[], systems: string | undefined): readonly Column[] {
  if (systems === undefined) return all;
  const wanted = listOf(systems);
  const choice = `choose from ${all.join(", ")}`;
  const unknown = wanted.find((word) => all.every((name) => name !== word));
  if (unknown !== undefined) throw usageError(`unknown system ${unknown}; ${choice}`);
  if (wanted.length === 0) throw usageError(`--systems is empty; ${choice}`);
  return all.filter((name) => wanted.includes(name));
}

function textOf(report: RegionReport, hasDistance = true): string {
  const { columns, rows } = report;
  const systems = columns.map((name) => name.replace("zookeeper", "zk").toUpperCase());
  const lines = rows.map((row) => [row.name, row.unit, ...regionCellsOf(row, columns)]);
  const caveats = regionCaveatsOf(report).map((line) => `${visible(line)}\n`);
  // The wide table of failovers also omits the unit, which a row's name implies.
  const shown = (line: readonly string[]) =>
    hasDistance ? line : line.slice(0, -1).toSpliced(1, 1);
  return table(shown(["ROW", "UNIT", ...systems, "DISTANCE"]), lines.map(shown)) + caveats.join("");
}
