import {
  beginMarker,
  caveatsOf,
  cellsOf,
  columnsOf,
  compare as measure,
  embed,
  endMarker,
  hasMarkers,
  markdownOf,
  type Report,
  reportOf,
  rows as allRows,
  sectionsOf,
  type Starter,
  startersOf,
} from "@meridian/bench";
import { listOf, visible } from "@meridian/input";
import { version } from "@meridian/server/version";

import { usageError } from "../failure/command-error.ts";
import type { ExitCode } from "../failure/exit-code.ts";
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
import { readReport } from "./report-file.ts";

const onLoopback: ComparisonKind<Report> = {
  markers: { begin: beginMarker, end: endMarker },
  isMarked: hasMarkers,
  measure: measured,
  read: readReport,
  text: textOf,
  markdown: markdownOf,
  embed: (page, report) => embed(page, report) ?? page,
};

/** Implements `meridian bench compare`. */
export function compare(options: CompareOptions): Promise<ExitCode> {
  if (options.systems !== undefined)
    throw usageError("--systems needs --regions; without it, use --peers");
  return runComparison(onLoopback, options);
}

async function measured(
  options: CompareOptions,
  directory: string,
  signal: AbortSignal,
): Promise<Result<Report>> {
  const comparison = await measure({
    rows: chosenRows(allRows, options.only),
    starters: chosenStarters(options.peers),
    rounds: options.rounds,
    seconds: options.seconds,
    warmUpSeconds: options.warmUp,
    directory,
    basePort: options.basePort,
    program,
    signal,
    say: (line) => note(line),
  });
  return { report: reportOf(comparison), hasFailed: comparison.rows.some((row) => row.hasFailed) };
}

function chosenStarters(peers: string): readonly Starter[] {
  const starters = startersOf(program, version());
  const wanted = listOf(peers);
  const known = starters.map(({ name }) => name).filter((name) => name !== "meridian");
  const unknown = wanted.find((word) => known.every((name) => name !== word));
  if (unknown !== undefined) {
    throw usageError(`unknown peer ${unknown}; choose from ${known.join(", ")}`);
  }
  return starters.filter(({ name }) => name === "meridian" || wanted.includes(name));
}

function textOf(report: Report): string {
  const columns = columnsOf(report.rows);
  const systems = columns.map((name) => name.toUpperCase());
  const head = ["ROW", "UNIT", ...systems, "x ZK", "x ETCD"];
  const tables = sectionsOf(report.rows).map(({ caption, rows }) => {
    const lines = rows.map((row) => [row.name, row.unit, ...cellsOf(row, columns)]);
    return (caption === undefined ? "" : `${caption}\n`) + table(head, lines);
  });
  return (
    tables.join("\n") +
    caveatsOf(report)
      .map((line) => `${visible(line)}\n`)
      .join("")
  );
}
