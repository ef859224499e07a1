import type { MultiError, MultiOperation } from "@meridian/client";
import { readInput } from "@meridian/input";

import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { note, print, printJson } from "../output/print.ts";
import { statJson } from "./format.ts";
import { interruption } from "./interruption.ts";
import { parseOperationsJson } from "./operation-json.ts";
import { parseOperation } from "./operation.ts";
import type { WriteOptions } from "./options.ts";
import { untilInterrupted, withMeridian } from "./session.ts";
import { noteProvisional } from "./write.ts";

/** A multi has at most 2 MiB as encoded, which takes more as text. */
const textLengthMax = 6 * 2 ** 20;

/**
 * `meridian multi`: runs operations atomically. They are read from the arguments, a file or stdin,
 * as lines or JSON. If one fails, none is applied and the outcome of each is reported.
 */
export async function multi(
  lines: readonly string[],
  options: WriteOptions & { readonly file?: string | undefined },
): Promise<ExitCode> {
  const { file, output } = options;
  if (file !== undefined && lines.length > 0) {
    throw usageError("pass operations either as arguments or with --file, not both");
  }
  const operations =
    lines.length > 0 ? lines.flatMap(argumentOf) : operationsOf(await readInput(file));
  if (operations.length === 0) throw usageError("multi requires at least one operation");
  const isHeld = operations.some(isEphemeral);
  const interrupted = isHeld ? interruption() : undefined;
  await withMeridian(options, async (meridian) => {
    const { parts, receipt } = await meridian.multi(operations).catch((error: unknown) => {
      throw refusal(error, operations, output);
    });
    if (output === "json") {
      const results = parts.map(({ path, stat }, place) => {
        const kind = operations[place]?.kind;
        return stat === undefined ? { kind, path } : { kind, path, stat: statJson(stat) };
      });
      await printJson({ parts: results, receipt, token: meridian.token });
    } else {
      await print(parts.map(({ path }) => `${path}\n`).join(""));
      noteProvisional(receipt);
    }
    if (interrupted === undefined) return;
    const owner = parts.find(({ stat }) => (stat?.ephemeralOwner ?? 0) > 0)?.stat?.ephemeralOwner;
    await untilInterrupted(meridian, interrupted, owner ?? 0);
  });
  return exitCodes.ok;
}

/** Parses operations from JSON, or one per line, skipping lines that start with #. */
export function operationsOf(text: string): readonly MultiOperation[] {
  if (text.length > textLengthMax)
    throw usageError(`the operations exceed ${textLengthMax / 2 ** 20} MiB: use several multis`);
  if (isJson(text)) return parseOperationsJson(text);
  return text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("#"))
    .map((line) => parseOperation(line));
}

/** Parses an argument as JSON, or as one operation even if its data spans several lines. */
function argumentOf(text: string): readonly MultiOperation[] {
  return isJson(text) ? parseOperationsJson(text) : [parseOperation(text.trim())];
}

function isJson(text: string): boolean {
  return /^\s*[[{]/.test(text);
}

/**
 * Builds the error for a rejected multi. Text output lists the failed operations on stderr; JSON
 * output has an entry for every operation.
 */
function refusal(
  error: unknown,
  operations: readonly MultiOperation[],
  output: "text" | "json",
): unknown {
  if (!(error instanceof Error) || !("parts" in error)) return error;
  const { parts: codes, outcomes } = error as MultiError;
  const parts = operations.map(({ kind, path }, place) => {
    const code = codes[place] ?? "";
    return { kind, path, outcome: outcomes[place], code: code === "" ? null : code };
  });
  if (output === "text") {
    for (const [place, { kind, path, code }] of parts.entries()) {
      if (code === null) continue;
      const which = `${place + 1} of ${parts.length}`;
      note(`operation ${which}: ${kind} ${path}: ${code}`);
    }
  }
  const { exitCode, code, message: text, retryable } = failureOf(error);
  // Text output numbers operations from 1, JSON output from 0.
  const message =
    output === "json"
      ? text
      : text.replace(/^part (\d+): /, (_, place: string) => `operation ${Number(place) + 1}: `);
  const told = { cause: error, retryable, details: { parts } };
  return new CommandError(exitCode, code, `${message}; no operation was applied`, told);
}

function isEphemeral(operation: MultiOperation): boolean {
  if (operation.kind !== "create") return false;
  return operation.ephemeral === true || operation.mode?.startsWith("ephemeral") === true;
}
