import { existsSync, realpathSync } from "node:fs";

/** The local time zone. With neither field, it is the zone that `Date` uses. */
export interface LocalZone {
  /** An IANA name. */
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
  if (value === "" || /^[a-z]{3,}[+-]?\d{1,2}$/i.test(value)) return {};
  const target = value.startsWith("/") && existsSync(value) ? realpathSync(value) : value;
  const name = target.replace(/^(?:.*\/zoneinfo\/)?(?:posix\/)?/, "");
  if (isKnownZone(name)) return { name };
  return { doubt: `TZ=${variable} is no IANA time zone: add an offset, as in +01:00` };
}

/** Whether `Intl` has the rules of a zone. */
export function isKnownZone(timeZone: string): boolean {
  try {
    return new Intl.DateTimeFormat("en-US", { timeZone }).resolvedOptions().timeZone !== "";
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
