import { OperatorError } from "@meridian/input";

/** Thrown for a file or a backup that a bucket has moved to a class that serves no reads. */
export class ArchivedError extends OperatorError {
  override readonly name = "ArchivedError";
  /** When it was last written, in milliseconds since 1970. */
  readonly writtenMs: number;

  /** `sequel` continues the sentence with the remedy. */
  constructor(what: string, writtenMs: number, sequel: string = "") {
    const remedy = "retrieve the backup's files first, as with `aws s3api restore-object`";
    super("INCOMPLETE", `${what} is archived: ${remedy}${sequel}`);
    this.writtenMs = writtenMs;
  }
}

/** Returns a handler for `catch` that gives `value` for an archived file, and throws all else. */
export function ifArchived<T>(value: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof ArchivedError) return value;
    throw error;
  };
}
