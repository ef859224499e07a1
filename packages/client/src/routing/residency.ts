import { MeridianError } from "@meridian/wire";

/** The part of a zone's policy that restricts where its data may be stored. */
export interface PolicyResidency {
  readonly prefix: string;
  /** Regions that may hold the data. If absent, all regions may. */
  readonly residency?: readonly string[] | undefined;
  /** Whether callers in other regions are refused instead of routed to a permitted region. */
  readonly isClosed?: boolean;
}

/** Whether a zone's data may be stored in a region. */
export function mayBeIn({ residency }: PolicyResidency, region: string): boolean {
  return residency === undefined || residency.includes(region);
}

/**
 * Refuses a caller outside the permitted regions, if the zone requires it.
 * @throws {MeridianError} RESIDENCY_DENIED.
 */
export function checkCaller(policy: PolicyResidency, region: string): void {
  const { prefix, residency = [], isClosed = false } = policy;
  if (!isClosed || mayBeIn(policy, region)) return;
  const served = `${prefix} is served only in ${residency.join(", ")}`;
  const message = `${served}, not to callers in ${region}`;
  throw new MeridianError("RESIDENCY_DENIED", message);
}

/** Returns the regions that hold a copy of a zone and are permitted by its residency. */
export function copiesWithin(
  replicate: "all" | readonly string[],
  residency: readonly string[] | undefined,
): "all" | readonly string[] {
  if (residency === undefined) return replicate;
  return replicate === "all" ? residency : replicate.filter((region) => residency.includes(region));
}
