import { integerOf } from "./integer.ts";

/** Size prefixes, indexed by exponent. */
const letters = ["", "k", "m", "g", "t"];

/** Example sizes for error messages. */
export const sizeForm = "4096 (bytes), 64MiB or 1GB";

/**
 * Parses a size such as `4096`, `64MiB`, `64Mi` or `1.5 GB` to bytes. `MiB` and `Mi` are binary,
 * `MB` is decimal. Rounds to whole bytes. Returns undefined for ambiguous forms such as `1G`.
 */
export function bytesOf(text: string): number | undefined {
  const [, digits, letter = "", binary] =
    /^(\d+(?:\.\d+)?) ?(?:([kmgt])?(?:(i)b?|b))?$/i.exec(text.trim()) ?? [];
  if (digits === undefined || (binary !== undefined && letter === "")) return undefined;
  if (letter === "") return integerOf(digits);
  const base = binary === undefined ? 1_000 : 1_024;
  const bytes = Math.round(Number(digits) * base ** letters.indexOf(letter.toLowerCase()));
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}
