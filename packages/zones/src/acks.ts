import { mayHold } from "./residency.ts";

/**
 * Additional conditions for acknowledging a write in regional and eventual zones. Without these
 * settings, a write is acknowledged once the region that accepted it has it on disk.
 */
export interface AckRules {
  /**
   * Number of other regions that must have the write on disk, or `all` for every region that holds
   * the zone.
   */
  readonly acks?: number | "all";
  /**
   * The behaviour while too few regions are reachable: `fail` immediately, or `wait` (the default).
   */
  readonly acksShort?: "fail" | "wait";
}

/** The settings of a zone that determine which regions hold its data. */
interface HeldZone extends AckRules {
  readonly prefix: string;
  readonly home: string;
  readonly replicate: "all" | "none" | readonly string[];
  readonly residency?: readonly string[] | undefined;
}

/** The zone table keys that this file parses. */
export const acksKeys: readonly string[] = ["acks", "acksShort"];

const regionsMax = 1_000;

/** Parses the acknowledgement settings, or describes what is wrong with them. */
export function parseAcks(
  fields: ReadonlyMap<string, unknown>,
  consistency: "strict" | "regional" | "eventual",
): AckRules | string {
  const acks = fields.get("acks") ?? "async";
  const acksShort = fields.get("acksShort");
  const isCount = Number.isInteger(acks) && Number(acks) >= 1 && Number(acks) <= regionsMax;
  if (acks !== "async" && acks !== "all" && !isCount) {
    return "acks must be async, all or a number of other regions (at least 1)";
  }
  if (acksShort !== undefined && acksShort !== "fail" && acksShort !== "wait") {
    return "acksShort must be fail or wait";
  }
  if (acks === "async") {
    return acksShort === undefined ? {} : "acksShort requires acks from other regions";
  }
  if (consistency === "strict") {
    return (
      "acks applies only to regional and eventual zones: strict " +
      "writes are already durable in two places"
    );
  }
  const count = acks === "all" ? acks : Number(acks);
  return { acks: count, ...(acksShort && { acksShort }) };
}

/**
 * Returns the regions other than `own` that hold a zone's data, and so can acknowledge a write. The
 * residency passed in is the one that applies to the path.
 */
export function otherHolders(
  { replicate, residency }: Pick<HeldZone, "replicate" | "residency">,
  own: string,
  regions: readonly string[],
): readonly string[] {
  if (replicate === "none") return [];
  return regions.filter((region) => {
    const isMirror = replicate === "all" || replicate.includes(region);
    return region !== own && isMirror && mayHold({ residency }, region);
  });
}

/**
 * Describes the problem if a zone requires acknowledgements from more regions than can provide
 * them.
 */
export function faultOfAcks(
  zones: readonly HeldZone[],
  regions: readonly string[],
): string | undefined {
  for (const zone of zones) {
    const { prefix, home, acks } = zone;
    if (typeof acks !== "number") continue;
    // If any region may write, the one with the fewest other holders sets the limit.
    const writers = regions.includes(home) ? [home] : regions;
    const counts = writers.map((writer) => otherHolders(zone, writer, regions).length);
    const most = counts.length === 0 ? 0 : Math.min(...counts);
    if (acks <= most) continue;
    const others = acks === 1 ? "1 other region" : `${acks} other regions`;
    const found = `zone ${prefix} requires acks from ${others}`;
    return `${found}, but only ${most} of ${regions.length} regions can acknowledge`;
  }
  return undefined;
}
