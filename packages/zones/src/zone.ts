import type { ConflictPolicy } from "@meridian/merge";
import type { EdgePolicy } from "./edge-policy.ts";
import type { HomeMoves } from "./home-move.ts";
import type { ResidencyPolicy } from "./residency.ts";
import type { AckRules } from "./acks.ts";

/** The policy for all paths at or below a prefix. The longest matching prefix wins. */
export interface Zone extends ResidencyPolicy, AckRules, HomeMoves, EdgePolicy {
  /** An absolute path. One component may be `{region}`, which matches any region. */
  readonly prefix: string;
  readonly consistency: "strict" | "regional" | "eventual";
  /**
   * The region that owns a regional zone, or the group that owns a strict one. `{region}` means the
   * region named in the path. A strict zone without a home belongs to the global tier.
   */
  readonly home: string;
  /** How an eventual zone resolves concurrent writes from different regions. */
  readonly conflict: ConflictPolicy;
  /**
   * For `region-priority`: the regions in descending priority. The value from the highest-priority
   * region wins.
   */
  readonly priority?: readonly string[];
  /**
   * How a region treats writes while it is partitioned from the zone's owner. Defaults to `refuse`.
   */
  readonly degraded?: "refuse" | "provisional";
  /** Whether the regions in `replicate` serve strict reads. By default, only the owner does. */
  readonly strictReads?: "local";
  /**
   * Regions whose mirrors serve reads. Other regions store the zone all the same, unless it is a
   * strict zone with a home.
   */
  readonly replicate: "all" | "none" | readonly string[];
}

/** Whether a zone is strict and names its group. Only the regions that mirror it store it. */
export function isInGroup(zone: Partial<Pick<Zone, "consistency" | "home">>): boolean {
  const { consistency, home = "" } = zone;
  return consistency === "strict" && home !== "";
}

/** Whether a region stores a zone, unless its residency forbids that. */
export function isSentTo(zone: Zone, region: string): boolean {
  const { replicate } = zone;
  if (replicate === "all" || !isInGroup(zone)) return true;
  return replicate !== "none" && replicate.includes(region);
}
