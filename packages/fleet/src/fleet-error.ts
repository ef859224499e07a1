import { OperatorError } from "@meridian/input";

/** Why an upgrade or a game day failed. */
export type FleetErrorCode =
  | "REGION_UNAVAILABLE" // An upgrade has stopped, and can be resumed.
  | "CHANGE_REFUSED" // The platform is too old for a rolling upgrade.
  | "IN_USE" // Another game day is running.
  | "NOT_WHOLE" // The platform is unhealthy before the game day.
  | "DEADLINE" // A step took too long.
  | "FAILED" // The command of a step failed.
  | "ABORTED";

/** An expected failure of an upgrade or a game day. */
export class FleetError extends OperatorError<FleetErrorCode> {
  override readonly name = "FleetError";
}
