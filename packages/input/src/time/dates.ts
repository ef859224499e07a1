import { calendarNames, englishName, type Language } from "./calendar-names.ts";

/** A date as it was written. It may not exist. */
export interface CalendarDate {
  readonly year: number;
  /** From 1 to 12. */
  readonly month: number;
  readonly day: number;
  /** From 1 for Monday to 7, if the text names one. */
  readonly weekday?: number | undefined;
}

const chineseOrKorean = /(\d{4}) ?[年년] ?(\d\d?) ?[月월] ?(\d\d?) ?[日일]/;

/**
 * Returns every date that a text can mean; none if it is no date. With `nowMs`, a date may lack its
 * year, as in the output of `journalctl`.
 */
export function datesOf(given: string, nowMs: number | undefined): readonly CalendarDate[] {
  const text = given.replace(chineseOrKorean, "$1-$2-$3 ");
  if (/[^\p{L}\d ,./:()-]/u.test(text)) return [];
  const words = text.match(/\p{L}+/gu) ?? [];
  const numbers = text.match(/\d+/g) ?? [];
  const years = numbers.filter((number) => number.length > 2);
  if (years.length > 1 || years.some((year) => !/^[1-9]\d{3}$/.test(year))) return [];
  const year = years.length === 0 ? undefined : Number(years[0]);
  const [first, second, ...more] = numbers.filter((number) => number.length <= 2).map(Number);
  if (first === undefined || more.length > 0) return [];
  if (second === undefined) return withMonthName(words, first, year, nowMs);
  if (year === undefined) return [];
  const monthFirst = { year, month: first, day: second };
  const dayFirst = { year, month: second, day: first };
  if (numbers[0] === years[0]) return withWeekday([monthFirst], words);
  if (numbers[2] !== years[0]) return [];
  // Every country that writes 31.01.2030 puts the day first. Slashes are used in both orders.
  return withWeekday(/\d\. ?\d+\. ?\d/.test(text) ? [dayFirst] : [monthFirst, dayFirst], words);
}

/** Returns why a date does not exist, or undefined if it does. */
export function faultOfDate(date: CalendarDate): string | undefined {
  const { year, month, day, weekday } = date;
  if (month < 1 || month > 12) return `there is no month ${month}`;
  const days = new Temporal.PlainYearMonth(year, month).daysInMonth;
  if (day < 1 || day > days)
    return `${englishName("month", month)} ${year} has the days 1 to ${days}`;
  const plain = Temporal.PlainDate.from(date);
  if (weekday === undefined || weekday === plain.dayOfWeek) return undefined;
  const nearest = plain.add({ days: ((weekday - plain.dayOfWeek + 10) % 7) - 3 });
  return (
    `${plain.toString()} is a ${englishName("weekday", plain.dayOfWeek)}, ` +
    `and the nearest ${englishName("weekday", weekday)} is ${nearest.toString()}`
  );
}

function withWeekday(
  dates: readonly CalendarDate[],
  [word, ...more]: readonly string[],
): readonly CalendarDate[] {
  if (word === undefined) return dates;
  const weekdays = more.length > 0 ? [] : calendarNames((language) => language.weekdays(word));
  return weekdays.flatMap((weekday) => dates.map((date) => ({ ...date, weekday })));
}

function withMonthName(
  words: readonly string[],
  day: number,
  year: number | undefined,
  nowMs: number | undefined,
): readonly CalendarDate[] {
  return calendarNames((language) => namesIn(language, words)).flatMap((names) => {
    if (year !== undefined) return { ...names, year, day };
    if (nowMs === undefined) return [];
    // The date is in the last twelve months. In a zone to the east it may already be tomorrow.
    const now = Temporal.Instant.fromEpochMilliseconds(nowMs).toZonedDateTimeISO("UTC");
    const latest = now.add({ days: 1 });
    const isLater = (names.month - latest.month || day - latest.day) > 0;
    return { ...names, year: latest.year - Number(isLater), day };
  });
}

/** Reads a month, or a weekday and a month. In Spanish, `mar` can be either. */
function namesIn(
  language: Language,
  [first, second, ...more]: readonly string[],
): readonly Pick<CalendarDate, "month" | "weekday">[] {
  if (first === undefined || more.length > 0) return [];
  if (second === undefined) return language.months(first).map((month) => ({ month }));
  const pairs = (weekdayName: string, monthName: string) =>
    language.weekdays(weekdayName).flatMap((weekday) => {
      return language.months(monthName).map((month) => ({ month, weekday }));
    });
  const usual = pairs(first, second);
  return usual.length > 0 ? usual : pairs(second, first);
}
