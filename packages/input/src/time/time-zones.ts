import { isKnownZone, type LocalZone, processZone } from "./local-zone.ts";

/** What a time says about its zone. With neither field, it is local. */
export interface WrittenZone {
  /** An abbreviation or an IANA name. */
  readonly name?: string | undefined;
  /** How far the zone is ahead of UTC. */
  readonly offsetMs?: number | undefined;
}

/** One way to read a time on a wall clock. */
export interface Meaning {
  readonly offsetMs: number;
  /** Who means this by an ambiguous abbreviation. */
  readonly place?: string;
}

/** The one meaning of a time or, with a `doubt`, the choices. */
interface Meanings {
  readonly meanings: readonly Meaning[];
  readonly doubt?: string;
}

const hourMs = 3_600_000;

/**
 * The abbreviations of the IANA database, by their hours ahead of UTC. `Intl` has the rules of all
 * zones, but knows only the few abbreviations that are usual in each locale.
 */
const abbreviations: readonly (readonly [hours: number, names: string, place?: string])[] = [
  [-11, "SST"],
  [-10, "HST"],
  [-9, "AKST HDT"],
  [-8, "AKDT"],
  [-8, "PST", "North America"],
  [-7, "MST PDT"],
  [-6, "MDT"],
  [-6, "CST", "North America"],
  [-5, "EST"],
  [-5, "CDT", "North America"],
  [-5, "CST", "Cuba"],
  [-4, "AST EDT"],
  [-4, "CDT", "Cuba"],
  [-3.5, "NST"],
  [-3, "ADT"],
  [-2.5, "NDT"],
  [0, "Z UT UTC GMT WET"],
  [1, "BST CET MET WAT WEST"],
  [1, "IST", "Ireland"],
  [2, "CAT CEST EET MEST SAST"],
  [2, "IST", "Israel"],
  [3, "EAT EEST IDT MSK"],
  [5, "PKT"],
  [5.5, "IST", "India"],
  [7, "WIB"],
  [8, "AWST HKT WITA"],
  [8, "CST", "China, Taiwan"],
  [8, "PST", "Philippines"],
  [9, "JST KST WIT"],
  [9.5, "ACST"],
  [10, "AEST CHST"],
  [10.5, "ACDT"],
  [11, "AEDT"],
  [12, "NZST"],
  [13, "NZDT"],
];

/** Whether a word abbreviates a time zone, in either case. */
export function isAbbreviation(word: string): boolean {
  return abbreviated(word).length > 0;
}

/** Finds the offset of a time on a wall clock. */
export function meaningsOf(
  wall: Temporal.PlainDateTime,
  { name, offsetMs }: WrittenZone,
  local: LocalZone,
): Meanings {
  if (name !== undefined && !isAbbreviation(name) && !isZoneName(name))
    return { meanings: [], doubt: `${name} is no known time zone: write an offset, as in +01:00` };
  if (offsetMs === undefined) {
    if (name === undefined && local.doubt !== undefined)
      return { meanings: [], doubt: local.doubt };
    if (name === undefined || !isAbbreviation(name)) return inZone(wall, name ?? local.name);
    return ofAbbreviation(wall, name, local.name);
  }
  if (Math.abs(offsetMs) > 14 * hourMs)
    return { meanings: [], doubt: "no time zone is more than 14 hours from UTC" };
  const given = { meanings: [{ offsetMs }] };
  if (name === undefined) return given;
  const named = isAbbreviation(name) ? { meanings: abbreviated(name) } : inZone(wall, name);
  if (named.meanings.some((meaning) => meaning.offsetMs === offsetMs)) return given;
  return {
    meanings: [{ offsetMs }, ...named.meanings],
    doubt: `the offset is not that of ${name}`,
  };
}

/** The milliseconds since 1970 at which a clock with that offset shows `wall`. */
export function momentOf(wall: Temporal.PlainDateTime, offsetMs: number): number {
  return wall.toZonedDateTime("UTC").epochMilliseconds - offsetMs;
}

function abbreviated(word: string): readonly Meaning[] {
  return abbreviations
    .filter(([, names]) => names.split(" ").includes(word.toUpperCase()))
    .map(([hours, , place]) => ({ offsetMs: hours * hourMs, ...(place && { place }) }));
}

/**
 * RFC 5322 gives CST, CDT and PST their North American meaning, and scripts on machines there rely
 * on it. It stands only if this machine's own zone agrees.
 */
function ofAbbreviation(
  wall: Temporal.PlainDateTime,
  name: string,
  localZone: string | undefined,
): Meanings {
  const meanings = abbreviated(name);
  if (meanings.length === 1) return { meanings };
  const american = meanings.filter(({ offsetMs, place }) => {
    const localName = abbreviationAt(localZone, momentOf(wall, offsetMs));
    return place === "North America" && localName === name.toUpperCase();
  });
  if (american.length > 0) return { meanings: american };
  return { meanings, doubt: `${name} names several time zones` };
}

/** Daylight saving skips an hour in spring, and repeats one in autumn. */
function inZone(wall: Temporal.PlainDateTime, zone: string | undefined): Meanings {
  const earlier = wall.toZonedDateTime(zone ?? processZone(), { disambiguation: "earlier" });
  const later = wall.toZonedDateTime(earlier.timeZoneId, { disambiguation: "later" });
  const meanings = [earlier, later].map((it) => ({ offsetMs: it.offsetNanoseconds / 1e6 }));
  if (earlier.equals(later)) return { meanings: meanings.slice(1) };
  const change = wall.equals(earlier) ? "repeat" : "skip";
  const clocks = zone === undefined ? "local clocks" : `clocks in ${zone}`;
  return { meanings, doubt: `${clocks} ${change} that time` };
}

/** A name without a slash is no place: `ART` may be Cairo or Argentina. */
function isZoneName(timeZone: string): boolean {
  return timeZone.includes("/") && isKnownZone(timeZone);
}

/** What `Intl` calls a zone at a moment, such as `CST`. */
function abbreviationAt(timeZone: string | undefined, ms: number): string | undefined {
  const format = new Intl.DateTimeFormat("en-US", { timeZone, timeZoneName: "short" });
  return format.formatToParts(ms).find(({ type }) => type === "timeZoneName")?.value;
}
