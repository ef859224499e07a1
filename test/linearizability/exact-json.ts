import { parseJson } from "@meridian/input";

/**
 * Reads JSON without rounding a number: two values that differ in the file differ here. A whole
 * number that a double cannot hold, such as a time in nanoseconds, becomes a `bigint`.
 * @throws {SyntaxError} for what is no JSON, a key that stands twice, and a fraction with more
 * digits than a double holds.
 */
export function parseExact(text: string): unknown {
  const value = parseJson(text);
  if (!/\d[\d.]{14}|\d[eE]/.test(text)) return value;
  // Only a replaced number begins with the mark: in valid JSON it could only stand as \u0000.
  const marked = text.replaceAll(token, (found) =>
    isRounded(found) ? `"\\u0000${found}"` : found,
  );
  return JSON.parse(marked, (_, part: unknown) => {
    return typeof part === "string" && part.startsWith("\0") ? exact(part.slice(1)) : part;
  });
}

/** A string, to pass over it, or a number. */
const token = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;

function isRounded(found: string): boolean {
  return !found.startsWith('"') && normal(found) !== normal(String(Number(found)));
}

function exact(number: string): unknown {
  if (!/^-?\d/.test(number)) return `\0${number}`;
  const { sign, digits, exponent } = partsOf(number);
  if (exponent >= 0 && exponent <= zerosMax)
    return BigInt(`${sign}${digits}${"0".repeat(exponent)}`);
  throw new SyntaxError(`${number} has more digits than can be compared; put it in quotes`);
}

/** Zeros at the end of a number that are written out. */
const zerosMax = 400;

/** The same text for the same number, however it is written. */
function normal(number: string): string {
  const { sign, digits, exponent } = partsOf(number);
  return digits === "0" ? "0" : `${sign}${digits}e${exponent}`;
}

/** A number as its digits without zeros at either end, times a power of ten. */
function partsOf(number: string): {
  readonly sign: string;
  readonly digits: string;
  readonly exponent: number;
} {
  const parts = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/.exec(number) ?? [];
  const [, sign = "", whole = "", fraction = "", power = "0"] = parts;
  const all = `${whole}${fraction}`.replace(/^0+(?=\d)/, "");
  const digits = all.replace(/(?<=\d)0+$/, "");
  const exponent = Number(power) - fraction.length + all.length - digits.length;
  return { sign, digits, exponent };
}
