import { diagnose, escapeJson, isMeridianError, visibleLines } from "@meridian/input";
import type { MeridianErrorCode } from "@meridian/wire";

import { CommandError } from "./command-error.ts";
import { type ExitCode, exitCodeOf, exitCodes, libraryExitCode } from "./exit-code.ts";

/** A reported failure: the process exit code, and the details to print as text or JSON. */
export interface Failure {
  readonly exitCode: ExitCode;
  readonly code: string;
  readonly message: string;
  readonly retryable: boolean;
  /** Additional fields for JSON output. */
  readonly details?: Readonly<Record<string, unknown>>;
}

/** Classifies any value thrown by a command. */
export function failureOf(error: unknown): Failure {
  if (error instanceof CommandError) {
    const { exitCode, code, message, retryable, details } = error;
    return { exitCode, code, message, retryable, details };
  }
  const { code, message } = diagnose(error);
  if (isMeridianError(error)) {
    const exitCode = exitCodeOf(code as MeridianErrorCode);
    return { exitCode, code, message, retryable: error.retryable };
  }
  const exitCode = libraryExitCode(error instanceof Error ? error.name : "", code);
  return { exitCode, code, message, retryable: exitCode === exitCodes.unavailable };
}

/** Reports a failure as JSON on stdout, or as a line on stderr for text output. */
export function reportFailure(failure: Failure, output: "text" | "json"): void {
  const { code, retryable, details } = failure;
  const message = code === "INTERNAL" ? failure.message : withoutCalls(failure.message);
  if (output === "json") {
    const error = { code, message, retryable, ...details };
    process.stdout.write(`${escapeJson(JSON.stringify({ error }))}\n`);
    return;
  }
  const tail = code === "INTERNAL" ? "" : ` [${code}]`;
  process.stderr.write(`meridian: ${visibleLines(message)}${tail}\n`);
}

/** Matches Node's system call errors: `ENOENT: no such file or directory, open 'a.yaml'`. */
const systemCall = /\bE[A-Z0-9]+: ([^,\n]+), [a-z]+(?: '(.*?)'(?: -> '.*?')?(?=$|[;,)]))?/gm;

/** Shortens system call errors to the reason, plus the path if not already mentioned. */
function withoutCalls(message: string): string {
  return message.replaceAll(systemCall, (_, reason: string, path: string | undefined, at: number) =>
    path === undefined || message.slice(0, at).includes(path) ? reason : `${path}: ${reason}`,
  );
}
