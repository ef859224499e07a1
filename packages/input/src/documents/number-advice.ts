import { bytesOf } from "../text/size.ts";
import { millisecondsOf } from "../text/duration.ts";

/**
 * Suggests how to write a number given as a string, such as `"1000"`, `1,000` or `5s`. The key's
 * suffix gives the unit: `electionMs`, `reserveBytes`. Returns undefined for non-numeric text.
 */
export function numberAdvice(key: string, text: string): string | undefined {
  const compact = text.trim();
  if (/^-?\d+(?:\.\d+)?$/.test(compact)) return "write it without quotes";
  if (/^\d{1,3}(?:([ ,._'’\u00a0\u202f])\d{3})(?:\1\d{3})*$/.test(compact)) {
    return `write ${compact.replaceAll(/\D/g, "")}`;
  }
  const value = key.endsWith("Ms")
    ? millisecondsOf(compact)
    : key.endsWith("Bytes")
      ? bytesOf(compact)
      : undefined;
  return value === undefined ? undefined : `write ${value}`;
}
