import { CommanderError } from "commander";

import { usageError } from "./failure/command-error.ts";
import { exitCodes } from "./failure/exit-code.ts";
import { failureOf, reportFailure } from "./failure/report.ts";
import { tellStateOnSignal } from "./failure/state-left.ts";
import { createProgram } from "./program.ts";
import { changedArgument } from "./text/arguments.ts";

/**
 * Runs `meridian` with the arguments that follow the program name, and sets the process exit code.
 */
export async function main(args: readonly string[]): Promise<void> {
  // Arguments after `--` belong to a child command, so `-o json` among them is ignored.
  const own = args.includes("--") ? args.slice(0, args.indexOf("--")) : args;
  const output = asksForJson(own) ? "json" : "text";
  process.stdout.on("error", endWithOutput);
  try {
    refuseChangedArgument(args);
    using listening = new DisposableStack();
    await createProgram(output)
      .hook("preAction", (_, command) => listening.defer(tellStateOnSignal(command)))
      .parseAsync([...args], { from: "user" });
  } catch (error) {
    if (error instanceof CommanderError) {
      process.exitCode = error.exitCode === 0 ? exitCodes.ok : exitCodes.usage;
      if (output === "json" && error.exitCode !== 0) {
        const message = error.message.replace(/^error: /, "");
        const { usage: exitCode } = exitCodes;
        reportFailure({ exitCode, code: "BAD_ARGUMENTS", message, retryable: false }, output);
      }
      return;
    }
    const failure = failureOf(error);
    process.exitCode = failure.exitCode;
    reportFailure(failure, output);
  }
}

/**
 * Rejects an argument that was corrupted by decoding, so that it is never stored.
 * @throws {CommandError} a usage error if an argument is not UTF-8.
 */
function refuseChangedArgument(args: readonly string[]): void {
  const place = changedArgument(args);
  if (place === undefined) return;
  const message = `argument ${place} is not UTF-8; use - to pass data in other encodings on stdin`;
  throw usageError(message);
}

/** Exits on a stdout error. A closed pipe (`meridian watch / | head -1`) counts as success. */
function endWithOutput(error: NodeJS.ErrnoException): void {
  if (error.code === "EPIPE") process.exit(exitCodes.ok);
  const { message } = failureOf(error);
  const text = `cannot write the output: ${message}`;
  reportFailure(
    { exitCode: exitCodes.failure, code: "IO", message: text, retryable: false },
    "text",
  );
  process.exit(exitCodes.failure);
}

/** Detects JSON output before parsing, so that parse errors are reported in the same format. */
function asksForJson(args: readonly string[]): boolean {
  return args.some(
    (arg, index) =>
      arg === "--output=json" ||
      arg === "-ojson" ||
      ((arg === "-o" || arg === "--output") && args[index + 1] === "json"),
  );
}
