/** How the applications make their calls. */
import { MeridianError, type MeridianErrorCode } from "@meridian/client";
import type { ClientProcess } from "../platform/client-process.ts";
import { BrokenPromise } from "../platform/failure.ts";
import { between, oneOf } from "../platform/shape.ts";
import { places } from "../recipes/coordination.ts";

/** The errors with which an outage may end any call. */
const outages: readonly MeridianErrorCode[] = [
  "GLOBAL_UNAVAILABLE",
  "REGION_UNAVAILABLE",
  "DEADLINE",
  "UNKNOWN",
  "OVERLOADED",
  "STALE",
];

/** What a program writes over its buffer as soon as a call has returned its promise. */
export const scribble = "!";

/** The result of a call, or its error if that is of an outage or among `others`. */
export async function tried<T>(
  call: Promise<T>,
  ...others: readonly MeridianErrorCode[]
): Promise<T | MeridianError> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof MeridianError && [...outages, ...others].includes(error.code))
      return error;
    throw new BrokenPromise(String(error), { cause: error });
  }
}

/** Makes a call with a buffer, which the program reuses at once. */
export function withReused<T>(text: string, call: (bytes: Uint8Array) => Promise<T>): Promise<T> {
  const bytes = Buffer.from(text);
  const made = call(bytes);
  bytes.fill(scribble);
  return made;
}

export function placeOf({ chance }: ClientProcess): string {
  return oneOf(chance, places);
}

/** Works for a moment, or now and then for longer than a hold stays unwatched. */
export function dwell({ runtime, chance }: ClientProcess): Promise<void> {
  return runtime.pause(between(chance, 5, chance() < 0.25 ? 2_500 : 400));
}
