import {
  type Column,
  compareRegions,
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
  embed: (page, report) => replaceMarked(page, regionMarkers, regionMarkdownOf(report)),
};

/** Implements `meridian bench compare --regions`. */
export function compare(options: CompareOptions): Promise<ExitCode> {
  if (options.from !== undefined && options.systems !== undefined) {
    throw usageError("--systems selects what to measure, and cannot be used with --from");
  }
  return runComparison(acrossRegions, options);
}

async function measure(
  options: CompareOptions,
  directory: string,
  signal: AbortSignal,
): Promise<Result<RegionReport>> {
  const rows = chosenRows(regionRows, options.only);
  const columns = chosenColumns(options.systems);
  const missing = missingForRegions(columns);
  if (missing.length > 0)
    throw new CommandError(exitCodes.failure, "UNSUPPORTED", missing.join("; "));
  const { seconds, warmUp: warmUpSeconds } = options;
  const report = await compareRegions({
    rows,
    columns,
    seconds,
    warmUpSeconds,
    directory,
    program,
    version: version(),
    signal,
    say: (line) => note(line),
  });
  const cells = report.rows.flatMap((row) => Object.values(row.cells));
  return { report, hasFailed: cells.some((cell) => "failure" in cell) };
}

function chosenColumns(systems: string | undefined): readonly Column[] {
  if (systems === undefined) return regionColumns;
  const wanted = listOf(systems);
  const choice = `choose from ${regionColumns.join(", ")}`;
  const unknown = wanted.find((word) => regionColumns.every((name) => name !== word));
  if (unknown !== undefined) throw usageError(`unknown system ${unknown}; ${choice}`);
  if (wanted.length === 0) throw usageError(`--systems is empty; ${choice}`);
  return regionColumns.filter((name) => wanted.includes(name));
}

function textOf(report: RegionReport): string {
  const { columns, rows } = report;
  const systems = columns.map((name) => name.replace("zookeeper", "zk").toUpperCase());
  const lines = rows.map((row) => [row.name, row.unit, ...regionCellsOf(row, columns)]);
  const caveats = regionCaveatsOf(report).map((line) => `${visible(line)}\n`);
  return table(["ROW", "UNIT", ...systems, "DISTANCE"], lines) + caveats.join("");
}
