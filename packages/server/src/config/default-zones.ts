import { tierOf } from "./role.ts";
import type { NodeDocument } from "./schema.ts";
import type { ZoneConfig } from "./settings.ts";

/**
 * Default zones of every platform: per-region data, and shared data that every region can write.
 */
const everywhere: readonly ZoneConfig[] = [
  {
    prefix: "/regions/{region}",
    consistency: "regional",
    home: "{region}",
    conflict: "lww",
    replicate: "all",
  },
  { prefix: "/shared", consistency: "eventual", home: "", conflict: "lww", replicate: "all" },
];

/**
 * Default zones of a platform with a global tier. A zone's root znode exists from bootstrap, so
 * `/global/flags` is listed to let the first flag be created without creating its parent.
 */
export const defaultZones: readonly ZoneConfig[] = [
  { prefix: "/", consistency: "strict", home: "", conflict: "lww", replicate: "all" },
  { prefix: "/global", consistency: "strict", home: "", conflict: "lww", replicate: "all" },
  { prefix: "/global/flags", consistency: "strict", home: "", conflict: "lww", replicate: "all" },
  { prefix: "/meridian", consistency: "strict", home: "", conflict: "lww", replicate: "all" },
  ...everywhere,
];

/**
 * Zones of a platform without a global tier, where one region owns `/`. The same znodes exist from
 * bootstrap, so that programs written for a global tier run unchanged.
 */
export function zonesOwnedBy(home: string): readonly ZoneConfig[] {
  const owned = { consistency: "regional", home, conflict: "lww", replicate: "all" } as const;
  return [{ prefix: "/", ...owned }, { prefix: "/global/flags", ...owned }, ...everywhere];
}

/** Whether a node belongs to a platform that has a global tier. */
export function hasGlobalTier({ role, global }: Pick<NodeDocument, "role" | "global">): boolean {
  return tierOf(role) === "global" || global.length > 0;
}
