import { OperatorError } from "@meridian/input";
import { isFull } from "../archive/deletion.ts";

/** A backup location has failed, such as because it is full or absent. */
export class LocationError extends OperatorError {
  override readonly name = "LocationError";
  /** Whether the location has lost the running backup, so that no retry can continue it. */
  readonly isLoss: boolean;

  constructor(message: string, options: ErrorOptions & { readonly isLoss?: boolean } = {}) {
    super("IO", message, options);
    this.isLoss = options.isLoss ?? false;
  }
}

/** Describes the failure of an operation on a location, with the remedy if there is one. */
export function locationError(location: string, cause: unknown): LocationError {
  if (cause instanceof LocationError) return cause;
  const { message } = cause as Error;
  if (isFull(cause))
    return new LocationError(`${location} is full: free some space, or lower --keep`, { cause });
  const text = message.includes(location) ? message : `cannot use ${location}: ${message}`;
  return new LocationError(text, { cause });
}
