/**
 * An error in a file, with its position. Lines and columns start at 1; line 0 means that the file
 * could not be read.
 */
export interface Problem {
  readonly line: number;
  readonly column: number;
  /** Dotted path of the value, such as `cluster[2].address`; empty for the whole file. */
  readonly path: string;
  readonly message: string;
}

/** A message about the value at a dotted path of a file, before its position is known. */
export type Remark = Pick<Problem, "path" | "message">;

/** An invalid or unreadable configuration file. Reports all of its problems at once. */
export class ConfigError extends Error {
  override readonly name = "ConfigError";
  readonly file: string;
  readonly problems: readonly Problem[];
  constructor(file: string, problems: readonly Problem[], options?: ErrorOptions) {
    super(problems.map((problem) => line(file, problem)).join("\n"), options);
    this.file = file;
    this.problems = problems;
  }
}

/** Formats a problem as `file:line:column: path: message`, which editors can jump to. */
function line(file: string, { line: row, column, path, message }: Problem): string {
  if (row === 0) return `${file} ${message}`;
  return `${file}:${row}:${column}: ${path === "" ? "" : `${path}: `}${message}`;
}
