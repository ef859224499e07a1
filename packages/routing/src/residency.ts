import { MeridianError } from "@meridian/wire";
import { mayHold, type ZonePolicy } from "@meridian/zones";

/** The part of a zone's policy that restricts where its data may be stored. */
export type PolicyResidency = Pick<ZonePolicy, "prefix" | "residency" | "isClosed">;

/**
 * Refuses a caller outside the permitted regions, if the zone requires it.
 * @throws {MeridianError} RESIDENCY_DENIED.
 */
export function checkCaller(policy: PolicyResidency, region: string): void {
  const { prefix, residency = [], isClosed = false } = policy;
  if (!isClosed || mayHold(policy, region)) return;
  const served = `${prefix} is served only in ${residency.join(", ")}`;
  const message = `${served}, not to callers in ${region}`;
  throw new MeridianError("RESIDENCY_DENIED", message);
}
