import type { ZoneViolation } from "@meridian/tree";
import { blocked } from "@meridian/wire";

/** @throws {MeridianError} BAD_ARGUMENTS with the first misfit, if there is one. */
export function refuseMisfit([misfit]: readonly ZoneViolation[]): void {
  if (misfit === undefined) return;
  const message = `the zone table was not changed: ${misfit.path}: ${misfit.reason}`;
  throw blocked(message);
}
