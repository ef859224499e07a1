import { mkdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";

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
  type Row,
  rows as allRows,
  type Starter,
  startersOf,
} from "@meridian/bench";
import { listOf, readText, visible } from "@meridian/input";
import { version } from "@meridian/server/version";

import { interruption } from "../data/interruption.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import type { CompareOptions } from "./options.ts";
import { readReport } from "./report-file.ts";

const program = fileURLToPath(new URL("../../bin/meridian.js", import.meta.url));

/** A benchmark report and the outcome of the run that produced it. */
interface Result {
  readonly report: Report;
  readonly hasFailed: boolean;
  readonly interruption?: CommandError;
}

/**
 * Implements `meridian bench compare`. Exits with code 8 (partial) if a measurement failed. An
 * interrupted run prints the figures so far, leaves the documentation page unchanged, and fails
 * with INTERRUPTED.
 */
export async function compare(options: CompareOptions): Promise<ExitCode> {
  const { from, output, embed: page } = options;
  const isMarkdown = output === "markdown" || page !== undefined;
  // Validate the page first, so that an invalid page cannot waste the results of a long run.
  if (page !== undefined && !hasMarkers(readText(page))) throw withoutMarkers(page);
  const result = from === undefined ? await measured(options) : stored(from, options, isMarkdown);
  const { report, hasFailed, interruption: error } = result;
  if (error === undefined) {
    if (page !== undefined) embedIn(page, report);
    await show(report, output);
    return hasFailed ? exitCodes.partial : exitCodes.ok;
  }
  if (output !== "json") {
    await show(report, output);
    throw error;
  }
  // A single JSON document serves as both the error and a report that `--from` can read.
  const { code, message, retryable } = error;
  await printJson({ ...report, error: { code, message, retryable } });
  return error.exitCode;
}

function show(report: Report, output: CompareOptions["output"]): Promise<void> {
  if (output === "json") return printJson(report);
  return print(output === "markdown" ? markdownOf(report) : textOf(report));
}

function stored(file: string, { only }: CompareOptions, isMarkdown: boolean): Result {
  const report = readReport(file, isMarkdown);
  return { report: { ...report, rows: chosenRows(report.rows, only) }, hasFailed: false };
}

async function measured(options: CompareOptions): Promise<Result> {
  const stop = new AbortController();
  const wanted = chosenRows(allRows, options.only);
  const starters = chosenStarters(options.peers);
  const directory = options.data ?? tmpdir();
  mkdirSync(directory, { recursive: true });
  void interruption().then((signal) => {
    const message = `interrupted by ${signal}; the results are partial`;
    stop.abort(new CommandError(exitCodes.failure, "INTERRUPTED", message));
  });
  const comparison = await measure({
    rows: wanted,
    starters,
    rounds: options.rounds,
    seconds: options.seconds,
    warmUpSeconds: options.warmUp,
    directory,
    basePort: options.basePort,
    program,
    signal: stop.signal,
    say: (line) => note(line),
  });
  const hasFailed = comparison.rows.some((row) => row.hasFailed);
  const result = { report: reportOf(comparison), hasFailed };
  if (comparison.interrupted !== true) return result;
  return { ...result, interruption: stop.signal.reason as CommandError };
}

/** Selects benchmark rows by name or name prefix. */
function chosenRows<T extends Pick<Row, "name">>(
  rows: readonly T[],
  only: string | undefined,
): readonly T[] {
  if (only === undefined) return rows;
  const wanted = listOf(only);
  const names = rows.map(({ name }) => name).join(", ");
  const unknown = wanted.find((word) => rows.every(({ name }) => !name.startsWith(word)));
  if (unknown !== undefined) throw usageError(`unknown row ${unknown}; choose from ${names}`);
  if (wanted.length === 0) throw usageError(`--only is empty; choose from ${names}`);
  // An exact name selects only that row, even if it is a prefix of others.
  const exact = new Set(wanted.filter((word) => rows.some(({ name }) => name === word)));
  const begun = wanted.filter((word) => !exact.has(word));
  return rows.filter(({ name }) => exact.has(name) || begun.some((word) => name.startsWith(word)));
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
  const head = ["ROW", "UNIT", ...systems, "x ZK", "x ETCD", "GOAL", "MET"];
  const lines = report.rows.map((row) => [row.name, row.unit, ...cellsOf(row, columns)]);
  return (
    table(head, lines) +
    caveatsOf(report)
      .map((line) => `${visible(line)}\n`)
      .join("")
  );
}

function embedIn(file: string, report: Report): void {
  const text = embed(readText(file), report);
  if (text === undefined) throw withoutMarkers(file);
  writeFileSync(file, text);
}

function withoutMarkers(file: string): CommandError {
  return usageError(`${file} has no table markers; add the lines ${beginMarker} and ${endMarker}`);
}
