import { millisecondsOf } from "../text/duration.ts";
import { datesOf, faultOfDate } from "./dates.ts";
import { offsetText, zoneOfVariable } from "./local-zone.ts";
import { type Meaning, meaningsOf, momentOf, type WrittenZone } from "./time-zones.ts";
import { splitTime } from "./written-time.ts";

/** What completes a time that does not say everything itself. */
export interface TimeContext {
  /** The present, in milliseconds since 1970. */
  readonly nowMs: number;
  /** The local time zone, as the variable `TZ` names it. Defaults to the zone of this process. */
  readonly zone?: string | undefined;
}

/** A moment, or a refusal. Text that is no time at all has neither `ms` nor `fault`. */
export interface TimeReading {
  /** Milliseconds since 1970. */
  readonly ms?: number;
  /** Whether the moment moves with the clock, as `10m ago` does. */
  readonly isRelative?: boolean;
  /** Why the text names no moment or several, with the choices. A clause in lower case. */
  readonly fault?: string;
}

const dayMs = 86_400_000;

/**
 * Reads a time as people type it, or as `date`, PostgreSQL and systemd print it. It never guesses:
 * text that can mean two moments is refused. A time without a zone is local, except that a bare
 * `2030-01-31` is midnight in UTC, as in JavaScript.
 */
export function readTime(typed: string, context: TimeContext): TimeReading {
  // `systemctl status` appends the age to a time.
  const spaced = typed.normalize("NFKC").replaceAll(/\s+/g, " ").trim();
  const text = spaced.replace(/; [\w ]+ (?:ago|left)$/, "");
  return (
    relativeTime(text, context.nowMs) ??
    unixTime(text, context.nowMs) ??
    calendarTime(text, context)
  );
}

/** Reads `now`, `10m ago` and systemd's `-10m`. */
function relativeTime(text: string, nowMs: number): TimeReading | undefined {
  if (/^now$/i.test(text)) return { ms: nowMs, isRelative: true };
  const [, before, after] = /^(?:(.+) ago|-(.+))$/.exec(text) ?? [];
  const span = before ?? after;
  if (span === undefined) return undefined;
  const inDays = span.replace(/(?<![\d.])(\d+) ?(?:weeks?|w)\b/, (_, weeks) => `${7 * weeks}d`);
  // A number without a unit would count as milliseconds.
  const agoMs = /[a-z]$/.test(inDays) ? millisecondsOf(inDays) : undefined;
  if (agoMs === undefined) return { fault: "write an age with s, m, h, d or w, as in 1h30m ago" };
  return agoMs > nowMs ? { fault: "that is before 1970" } : { ms: nowMs - agoMs, isRelative: true };
}

/** Reads the seconds of `date +%s`, with or without `@`, and milliseconds as in `mtimeMs`. */
function unixTime(text: string, nowMs: number): TimeReading | undefined {
  const [, mark, whole, fraction = ""] = /^(@?)(\d{10}|\d{13}(?!\.))(?:\.(\d+))?$/.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const ms = Number(whole.length === 13 ? whole : whole + fraction.padEnd(3, "0").slice(0, 3));
  if (mark === "@" || ms <= nowMs + dayMs) return { ms };
  // 2030013112 is more likely an hour of January 31 than a second of the year 2034.
  return { fault: `as Unix time that is ${new Date(ms).toISOString()}; if so, write @${text}` };
}

function calendarTime(text: string, { nowMs, zone }: TimeContext): TimeReading {
  const written = splitTime(text);
  if (written === undefined) return {};
  const named = datesOf(written.date, written.clock === undefined ? undefined : nowMs);
  const [first] = named;
  if (first === undefined) return {};
  const possible = named.filter((date) => faultOfDate(date) === undefined);
  const dates = [...new Set(possible.map((date) => Temporal.PlainDate.from(date).toString()))];
  const [date] = dates;
  if (date === undefined) return { fault: faultOfDate(first) ?? "" };
  if (dates.length > 1) return { fault: `the date is ambiguous: write ${dates.join(" or ")}` };
  const { clock = 0 } = written;
  if (typeof clock === "string") return { fault: clock };
  const wall = Temporal.PlainDateTime.from(date).add({ milliseconds: clock });
  return momentIn(wall, /^\d{4}-\d\d-\d\d$/.test(text) ? { name: "UTC" } : written, zone);
}

function momentIn(
  wall: Temporal.PlainDateTime,
  written: WrittenZone,
  localZone: string | undefined,
): TimeReading {
  const local = zoneOfVariable(localZone ?? process.env["TZ"]);
  const { meanings, doubt } = meaningsOf(wall, written, local);
  const [only] = meanings;
  if (doubt === undefined && only !== undefined) return { ms: momentOf(wall, only.offsetMs) };
  const choices = meanings.map((meaning) => choiceOf(wall, meaning)).join(" or ");
  return { fault: choices === "" ? `${doubt}` : `${doubt}: write ${choices}` };
}

/** Spells a meaning in ISO 8601, so that it can be pasted. */
function choiceOf(wall: Temporal.PlainDateTime, { offsetMs, place }: Meaning): string {
  return `${wall.toString()}${offsetText(offsetMs)}${place === undefined ? "" : ` (${place})`}`;
}
