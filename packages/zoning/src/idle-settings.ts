import { MeridianError } from "@meridian/wire";
import type { ZoneChange, ZoneSettings } from "@meridian/zones";

/** A change, with the zone's own settings before and after it. */
interface Step {
  readonly own: ZoneSettings | undefined;
  readonly after: ZoneSettings;
  readonly change: ZoneChange;
}

/**
 * Rejects a setting that a change brings, if it would have no effect. One that the zone has may
 * stay: it can be left from another kind of zone. `holders` are the regions that its residency
 * allows.
 * @throws {MeridianError} BAD_ARGUMENTS.
 */
export function refuseIdleSettings(step: Step, holders: readonly string[]): void {
  const message = idleConflict(step) ?? idleAcks(step, holders);
  if (message !== undefined) throw new MeridianError("BAD_ARGUMENTS", message);
}

function idleConflict({ own, after, change: { conflict = "lww" } }: Step): string | undefined {
  if (conflict === "lww" || conflict === own?.conflict) return undefined;
  if (after.consistency === "eventual" || after.degraded === "provisional") return undefined;
  return (
    "conflict applies only to eventual zones and to provisional writes, " +
    `and ${after.prefix} is ${after.consistency}: leave it out`
  );
}

function idleAcks({ own, after, change }: Step, holders: readonly string[]): string | undefined {
  const { acks, replicate = "all", home } = after;
  if (acks === undefined && change.acksShort !== undefined && change.acksShort !== own?.acksShort)
    return "acksShort requires acks from other regions: set acks too, or leave it out";
  if (change.acks !== "all" || own?.acks === "all") return undefined;
  const wrong = "acks must be async, found all";
  if (holders.length < 2) return `${wrong}: there is no region other than ${holders.join(", ")}`;
  const isMirror = (region: string): boolean => region !== home && holders.includes(region);
  if (replicate === "all" || (replicate !== "none" && replicate.some(isMirror))) return undefined;
  return `${wrong}: no other region holds ${after.prefix}; name one in replicate`;
}
