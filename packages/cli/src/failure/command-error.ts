import { OperatorError } from "@meridian/input";

import { exitCodes, type ExitCode } from "./exit-code.ts";

/** A command failure that is not already described by a platform error. */
export class CommandError extends OperatorError {
  override readonly name = "CommandError";
  readonly exitCode: ExitCode;
  readonly retryable: boolean;
  /** Additional fields for JSON output. */
  readonly details: Readonly<Record<string, unknown>>;
  constructor(
    exitCode: ExitCode,
    code: string,
    message: string,
    options: ErrorOptions & {
      readonly retryable?: boolean;
      readonly details?: Readonly<Record<string, unknown>>;
    } = {},
  ) {
    super(code, message, options);
    this.exitCode = exitCode;
    this.details = options.details ?? {};
    this.retryable = options.retryable ?? exitCode === exitCodes.unavailable;
  }
}

/** Creates the error for invalid or conflicting command-line arguments. */
export function usageError(message: string): CommandError {
  return new CommandError(exitCodes.usage, "BAD_ARGUMENTS", message);
}
