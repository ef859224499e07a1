import { ConfigError, escapeJson, InputError, OperatorError, visibleLines } from "@meridian/input";
import type { MeridianError } from "@meridian/wire";

import { CommandError } from "./command-error.ts";
import { exitCodeOf, exitCodes, type ExitCode } from "./exit-code.ts";

/**
 * A failure as the command reports it: the exit code for the shell, the rest for people or, as
 * JSON, for programs.
 */
export interface Failure {
  readonly exitCode: ExitCode;
  readonly code: string;
  readonly message: string;
  readonly retryable: boolean;
  /** Additional fields for JSON output. */
  readonly details?: Readonly<Record<string, unknown>>;
}

/** Classifies whatever a command threw. */
export function failureOf(error: unknown): Failure {
  if (error instanceof CommandError) {
    const { exitCode, code, message, retryable, details } = error;
    return { exitCode, code, message, retryable, details };
  }
  if (error instanceof ConfigError || error instanceof InputError) {
    const { message } = error;
    return { exitCode: exitCodes.usage, code: "BAD_ARGUMENTS", message, retryable: false };
  }
  if (error instanceof OperatorError) {
    const { code, message } = error;
    return { exitCode: exitCodes.failure, code, message, retryable: false };
  }
  if (isMeridianError(error)) {
    const { code, description, retryable } = error;
    // Strip advice about the client API, which does not apply on the command line.
    const message = description.replace(/; call \w+\(\) .*$/, "");
    return { exitCode: exitCodeOf(code), code, message, retryable };
  }
  if (isSystemError(error)) return systemFailure(error);
  const message = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return { exitCode: exitCodes.failure, code: "INTERNAL", message, retryable: false };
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
const systemCall = /\bE[A-Z0-9]+: ([^,\n]+), [a-z]+(?: '([^'\n]*)')?(?: -> '[^'\n]*')?/g;

/** Shortens system call errors to the reason, plus the path if not already mentioned. */
function withoutCalls(message: string): string {
  return message.replaceAll(systemCall, (_, reason: string, path: string | undefined, at: number) =>
    path === undefined || message.slice(0, at).includes(path) ? reason : `${path}: ${reason}`,
  );
}

/** Whether an error comes from a system call, such as opening a missing file. */
function isSystemError(error: unknown): error is NodeJS.ErrnoException {
  return error instanceof Error && "syscall" in error && "code" in error;
}

/** Error codes that mean the caller gave a bad path. */
const pathFaults = new Set(["ENOENT", "ENOTDIR", "EISDIR", "EACCES", "EPERM", "ENAMETOOLONG"]);

function systemFailure({ code = "", message, path }: NodeJS.ErrnoException): Failure {
  const isUsage = path !== undefined && pathFaults.has(code);
  return isUsage
    ? { exitCode: exitCodes.usage, code: "BAD_ARGUMENTS", message, retryable: false }
    : { exitCode: exitCodes.failure, code: "IO", message, retryable: false };
}

/**
 * Detects a `MeridianError` by name. Importing the class would load the protocol into commands that
 * never use it.
 */
function isMeridianError(error: unknown): error is MeridianError {
  return error instanceof Error && error.name === "MeridianError" && "code" in error;
}
