import { integerOf } from "./integer.ts";

/** What a cap measures. */
export type CapUnit = "percent" | "count";

/** How a cap is written, for the message about a wrong one. */
export const capForms: Readonly<Record<CapUnit, string>> = {
  percent: "a whole percentage from 1% to 100%, or `none` for no cap",
  count: "a whole number from 1 to 1000000000, or `none` for no cap",
};

/**
 * Parses a cap such as `25%`, `25` or `10,000`. Returns 0 for `none`, and undefined for other text.
 * `0` is refused, since it could mean no cap or no use.
 */
export function capOf(given: string, unit: CapUnit): number | undefined {
  const text = given.trim();
  if (text.toLowerCase() === "none") return 0;
  const isGrouped = /^[1-9]\d{0,2}([ ,_'’\u00a0\u202f])\d{3}(?:\1\d{3})*$/.test(text);
  const digits = isGrouped ? text.replaceAll(/\D/g, "") : text;
  const value = integerOf(unit === "percent" ? digits.replace(/%$/, "") : digits) ?? 0;
  return value >= 1 && value <= (unit === "percent" ? 100 : 1e9) ? value : undefined;
}
