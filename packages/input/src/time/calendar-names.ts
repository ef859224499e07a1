/** The months, from 1, and the weekdays, from 1 for Monday, that a word names in one language. */
export interface Language {
  months(word: string): readonly number[];
  weekdays(word: string): readonly number[];
}

type Field = "month" | "weekday";

/** The languages besides English. `Intl` has their names. */
const locales = "de fr es it pt nl sv pl ru ja ko zh".split(" ");

/**
 * Returns what `read` finds in English or, if that is nothing, in all other languages. Those are
 * slow to load.
 */
export function calendarNames<T>(read: (language: Language) => readonly T[]): readonly T[] {
  const english = read(languageOf("en"));
  return english.length > 0 ? english : locales.flatMap((locale) => read(languageOf(locale)));
}

/** The English name of a month or a weekday, numbered as in `Language`. */
export function englishName(field: Field, number: number): string {
  return formatOf("en", { [field]: "long" }).format(sampleOf(field, number));
}

function languageOf(locale: string): Language {
  return {
    months: (word) => numbersNamed(locale, "month", word),
    weekdays: (word) => numbersNamed(locale, "weekday", word),
  };
}

/** The C library often abbreviates otherwise than `Intl`, so the start of a name counts too. */
function numbersNamed(locale: string, field: Field, typed: string): readonly number[] {
  const word = typed.toLocaleLowerCase(locale);
  const isMonth = field === "month";
  const mayBeStart = word.length >= (isMonth ? 3 : 2);
  // Slavic languages inflect a month that follows a day.
  const formats = ["long", "short"].flatMap((style) => [
    formatOf(locale, { [field]: style }),
    ...(isMonth ? [formatOf(locale, { [field]: style, day: "numeric" })] : []),
  ]);
  const numbers = Array.from({ length: isMonth ? 12 : 7 }, (_, at) => at + 1);
  return numbers.filter((number) =>
    formats.some((format) => {
      const part = format.formatToParts(sampleOf(field, number)).find(({ type }) => type === field);
      const name = part?.value.toLocaleLowerCase(locale) ?? "";
      return mayBeStart ? name.startsWith(word) : name === word;
    }),
  );
}

function formatOf(locale: string, options: object): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat(locale, { ...options, timeZone: "UTC" });
}

/** A day in that month, or on that weekday. The year 2024 began on a Monday. */
function sampleOf(field: Field, number: number): number {
  return field === "month" ? Date.UTC(2024, number - 1, 1) : Date.UTC(2024, 0, number);
}
