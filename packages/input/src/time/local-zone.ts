import { existsSync, realpathSync } from "node:fs";

/** The local time zone. */
export interface LocalZone {
  /** An IANA name. Without it, the zone is that of `processZone`. */
  readonly name?: string | undefined;
  /** Why local times cannot be read. */
  readonly doubt?: string;
}

/**
 * Returns the zone that the variable `TZ` sets. Node takes a POSIX rule that it cannot parse, such
 * as `IST-5:30`, for UTC, and ignores the daylight saving of a zone file. `date` obeys both.
 */
export function zoneOfVariable(variable: string | undefined): LocalZone {
  const value = (variable ?? "").replace(/^:/, "");
  if (value === "" || /^[a-z]{3,}[+-]?(?:[01]?\d|2[0-3])$/i.test(value)) return {};
  const target = value.startsWith("/") && existsSync(value) ? realpathSync(value) : value;
  const name = target.replace(/^(?:.*\/zoneinfo\/)?(?:posix\/)?/, "");
  if (isKnownZone(name)) return { name };
  return { doubt: `TZ=${variable} is no IANA time zone: add an offset, as in +01:00` };
}

/**
 * Returns the zone of this process, as a name or an offset. `Temporal` takes a zone without a name
 * for UTC, as with `TZ=CST-8`, while `Date` knows its offset.
 */
export function processZone(): string {
  const now = Temporal.Now.zonedDateTimeISO();
  const offsetMs = -new Date(now.epochMilliseconds).getTimezoneOffset() * 60_000;
  return now.offsetNanoseconds === offsetMs * 1e6 ? now.timeZoneId : offsetText(offsetMs);
}

/** Formats an offset from UTC as `+01:00`. */
export function offsetText(offsetMs: number): string {
  const distance = new Temporal.PlainTime().add({ milliseconds: Math.abs(offsetMs) });
  return (offsetMs < 0 ? "-" : "+") + distance.toString({ smallestUnit: "minute" });
}

/** Whether both `Intl` and `Temporal` know a zone. Each takes names that the other does not. */
export function isKnownZone(timeZone: string): boolean {
  try {
    const format = new Intl.DateTimeFormat("en-US", { timeZone });
    return format.format(Temporal.Now.plainDateISO(timeZone)) !== "";
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
