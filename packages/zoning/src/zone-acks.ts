import { MeridianError } from "@meridian/wire";
import type { ZoneChange, ZoneSettings } from "@meridian/zones";

/**
 * Rejects acks in a strict zone, and a count that is invalid or exceeds the other regions.
 * @throws {MeridianError} BAD_ARGUMENTS.
 */
export function checkAcks(
  { consistency, acks }: ZoneSettings,
  change: ZoneChange,
  regions: readonly string[],
): void {
  if (consistency === "strict" && (change.acks ?? "async") !== "async") {
    const message =
      "acks does not apply to strict zones, whose writes are already durable in two regions";
    throw new MeridianError("BAD_ARGUMENTS", message);
  }
  if (typeof acks !== "number") return;
  const others = Math.max(0, regions.length - 1);
  if (Number.isInteger(acks) && acks >= 1 && acks <= others) return;
  const names = regions.join(", ");
  const message =
    others === 0
      ? `acks must be async, found ${acks}: there is no region other than ${names}`
      : `acks must be async, all or a number of other regions up to ${others}, ` +
        `found ${acks}; the regions are ${names}`;
  throw new MeridianError("BAD_ARGUMENTS", message);
}
