import { mkdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";

import type { Markers, Row } from "@meridian/bench";
import { listOf, readText } from "@meridian/input";

import { interruption } from "../data/interruption.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import type { CompareOptions } from "./options.ts";

/** Path of this command, which a comparison runs as Meridian's servers. */
export const program: string = fileURLToPath(new URL("../../bin/meridian.js", import.meta.url));

/** How one kind of comparison is measured, read and rendered. */
export interface ComparisonKind<Report> {
  readonly markers: Markers;
  readonly isMarked: (page: string) => boolean;
  /** Measures below `directory`. Returns the figures so far if the signal is aborted. */
  readonly measure: (
    options: CompareOptions,
    directory: string,
    signal: AbortSignal,
  ) => Promise<Result<Report>>;
  readonly read: (file: string, isMarkdown: boolean) => Report;
  readonly text: (report: Report) => string;
  readonly markdown: (report: Report) => string;
  readonly embed: (page: string, report: Report) => string;
}

/** A benchmark report and the outcome of the run that produced it. */
export interface Result<Report> {
  readonly report: Report;
  readonly hasFailed: boolean;
}

interface AnyReport {
  readonly rows: readonly Pick<Row, "name">[];
  readonly interrupted?: boolean;
}

/**
 * Runs a comparison, or reads a stored one, and prints it. Exits with code 8 (partial) if a
 * measurement failed. An interrupted run prints the figures so far, leaves the documentation page
 * unchanged, and fails with INTERRUPTED.
 */
export async function runComparison<Report extends AnyReport>(
  kind: ComparisonKind<Report>,
  options: CompareOptions,
): Promise<ExitCode> {
  const { from, output, embed: page } = options;
  if (options.trials !== undefined && !options.failover)
    throw usageError("--trials needs --failover");
  const show = (report: Report): Promise<void> => {
    if (output === "json") return printJson(report);
    return print(output === "markdown" ? kind.markdown(report) : kind.text(report));
  };
  // Validate the page first, so that an invalid page cannot waste the results of a long run.
  if (page !== undefined) markedText(kind, page);
  const stop = new AbortController();
  const { report, hasFailed } =
    from === undefined ? await measured(kind, options, stop) : stored(kind, from, options);
  if (!stop.signal.aborted || report.interrupted !== true) {
    if (page !== undefined) writeFileSync(page, kind.embed(markedText(kind, page), report));
    await show(report);
    return hasFailed ? exitCodes.partial : exitCodes.ok;
  }
  const error = stop.signal.reason as CommandError;
  if (output !== "json") {
    await show(report);
    throw error;
  }
  // A single JSON document serves as both the error and a report that `--from` can read.
  const { code, message, retryable } = error;
  await printJson({ ...report, error: { code, message, retryable } });
  return error.exitCode;
}

/** Selects benchmark rows by name or name prefix. */
export function chosenRows<T extends Pick<Row, "name">>(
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

function stored<Report extends AnyReport>(
  kind: ComparisonKind<Report>,
  file: string,
  { only, output, embed }: CompareOptions,
): Result<Report> {
  const report = kind.read(file, output === "markdown" || embed !== undefined);
  return { report: { ...report, rows: chosenRows(report.rows, only) }, hasFailed: false };
}

function measured<Report>(
  kind: ComparisonKind<Report>,
  options: CompareOptions,
  stop: AbortController,
): Promise<Result<Report>> {
  const directory = options.data ?? tmpdir();
  mkdirSync(directory, { recursive: true });
  void interruption().then((signal) => {
    const message = `interrupted by ${signal}; the results are partial`;
    stop.abort(new CommandError(exitCodes.failure, "INTERRUPTED", message));
  });
  return kind.measure(options, directory, stop.signal);
}

function markedText<Report>({ isMarked, markers }: ComparisonKind<Report>, file: string): string {
  const text = readText(file);
  if (isMarked(text)) return text;
  const { begin, end } = markers;
  throw usageError(`${file} has no table markers; add the lines ${begin} and ${end}`);
}
