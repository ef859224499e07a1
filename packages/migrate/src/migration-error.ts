import { OperatorError } from "@meridian/input";

/** Why an import or a migration failed. */
export type MigrationErrorCode =
  | "IO" // The source cannot be read.
  | "CONFLICT" // The target holds other data, or belongs to another migration.
  | "PERMISSION_DENIED" // The caller may not raise the doors' revisions.
  | "REGION_UNAVAILABLE" // The cluster that must be asked has no leader.
  | "DEADLINE" // A wait has outlasted the timeout.
  | "TAKEN_OVER" // Another process has taken over this migration.
  | "INTERRUPTED";

/** An expected failure of an import or a migration. */
export class MigrationError extends OperatorError<MigrationErrorCode> {
  override readonly name = "MigrationError";
}
