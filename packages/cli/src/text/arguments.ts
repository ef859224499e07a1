import { readFileSync } from "node:fs";

/** The character that Node substitutes for invalid UTF-8. */
const replacement = "\u{fffd}";

/**
 * Returns the 1-based position of the first argument that Node altered because it was not UTF-8, if
 * any. `given` reads the raw, NUL-terminated arguments. If they are unavailable, any replacement
 * character counts as an alteration.
 */
export function changedArgument(
  args: readonly string[],
  given: () => Uint8Array | undefined = ownCommandLine,
): number | undefined {
  if (!args.some((arg) => arg.includes(replacement))) return undefined;
  const bytes = given();
  const all = bytes === undefined ? [] : partsOf(bytes).slice(-args.length);
  const place = args.findIndex((arg, index) => {
    const own = all[index];
    return arg.includes(replacement) && !(own !== undefined && Buffer.from(arg).equals(own));
  });
  return place === -1 ? undefined : place + 1;
}

function ownCommandLine(): Uint8Array | undefined {
  try {
    return readFileSync("/proc/self/cmdline");
  } catch {
    return undefined;
  }
}

function partsOf(bytes: Uint8Array): readonly Uint8Array[] {
  const parts: Uint8Array[] = [];
  let from = 0;
  for (let end = bytes.indexOf(0); end !== -1; end = bytes.indexOf(0, from)) {
    parts.push(bytes.subarray(from, end));
    from = end + 1;
  }
  return parts;
}
