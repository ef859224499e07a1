import { isAbbreviation, type WrittenZone } from "./time-zones.ts";

/** The parts of a time, apart from each other and not yet checked against a calendar. */
export interface WrittenTime extends WrittenZone {
  /** What remains of the text without its time of day and its zone. */
  readonly date: string;
  /** Milliseconds since midnight, or why no day has that time. Undefined for a bare date. */
  readonly clock: number | string | undefined;
}

const words = /\p{L}+/gu;
const clockPattern =
  /(?<![\d+-])(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?(?!\d)(?: ?([ap])\.?m\b\.?)?/i;
/** `date -Ihours` prints no minutes. */
const bareHour = /(?<=\dT\d\d)(?=[+-]\d\d:\d\d$)/;
/** JavaScript explains an offset with a comment, as in `GMT+0100 (Central European Time)`. */
const offsetPattern = /(?:^| |(?:UTC?|GMT) ?)([+-])(\d\d?)(?::?([0-5]\d))?(?![\d:])(?: \(.*\)$)?/i;
/** An IANA name, such as `Europe/Berlin` or `[Etc/GMT+5]`. */
const zoneNamePattern = /\[?\b([a-z]{2,}(?:\/[a-z][\w+-]*)+)\]?/i;

/** Splits a time into its date, time of day and zone. Returns undefined if it names two zones. */
export function splitTime(given: string): WrittenTime | undefined {
  const text = given.replace(bareHour, ":00");
  const clock = clockPattern.exec(text);
  const start = clock?.index ?? text.length;
  const before = text.slice(0, start).replace(/(?<=\d)T$/i, "");
  const tail = text.slice(start + (clock?.[0].length ?? 0));
  const names: string[] = [];
  const take = (name: string): string => (names.push(name), " ");
  const unnamed = tail.replace(zoneNamePattern, (_, name: string) => take(name));
  const [, sign, hours, minutes = 0] = offsetPattern.exec(unnamed) ?? [];
  // A word after both date and time is a zone. `PT` must not pass for the Polish Friday.
  const isDateFirst = /\d/.test(before);
  const after = unnamed.replace(offsetPattern, " ").replaceAll(words, (word) => {
    return isDateFirst || isAbbreviation(word) ? take(word) : word;
  });
  const date = `${before.replaceAll(words, (it) => (isAbbreviation(it) ? take(it) : it))} ${after}`;
  if (names.length > 1) return undefined;
  const distanceMs = (Number(hours) * 60 + Number(minutes)) * 60_000;
  return {
    date,
    clock: clock === null ? undefined : sinceMidnight(clock),
    name: names[0],
    offsetMs: sign === undefined ? undefined : distanceMs * (sign === "-" ? -1 : 1),
  };
}

function sinceMidnight(clock: RegExpExecArray): number | string {
  const [text, hours, minutes, seconds = 0, fraction = "", half] = clock;
  const hour = Number(hours);
  const ofDay = half === undefined ? hour : (hour % 12) + (half.toLowerCase() === "p" ? 12 : 0);
  const ms = ((ofDay * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000;
  const total = ms + Number(fraction.padEnd(3, "0").slice(0, 3));
  // ISO 8601 allows 24:00 for the end of a day.
  const isInDay = total <= 86_400_000 && (half === undefined || hour <= 12);
  return isInDay && Number(minutes) < 60 && Number(seconds) < 60
    ? total
    : `no day has the time ${text}`;
}
