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

/** The number of problems that an error lists. */
const listedMax = 200;

/** The findings that are worth explaining: those that an error lists, and one more. */
export function firstOf<T>(findings: readonly T[]): readonly T[] {
  return findings.slice(0, listedMax + 1);
}

/** An invalid or unreadable configuration file. Reports up to 200 of its problems at once. */
export class ConfigError extends Error {
  override readonly name = "ConfigError";
  readonly file: string;
  readonly problems: readonly Problem[];
  constructor(file: string, problems: readonly Problem[], options?: ErrorOptions) {
    const lines = problems.slice(0, listedMax).map((problem) => line(file, problem));
    if (problems.length > listedMax) lines.push(`${file} has more than ${listedMax} problems`);
    super(lines.join("\n"), options);
    this.file = file;
    this.problems = problems;
  }
}

/** Formats a problem as `file:line:column: path: message`, which editors can jump to. */
function line(file: string, { line: row, column, path, message }: Problem): string {
  if (row === 0) return `${file} ${message}`;
  return `${file}:${row}:${column}: ${path === "" ? "" : `${path}: `}${message}`;
}
