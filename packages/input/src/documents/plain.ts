import { doubledKey, isTooDeep } from "../text/json.ts";

/**
 * Parses the YAML subset used by generated files: comment lines followed by a JSON object. Returns
 * undefined for anything else. This is ten times faster than the YAML parser, which matters at
 * every startup. Duplicate keys also return undefined, so that the YAML parser rejects them with a
 * line number.
 */
export function plainValue(text: string): unknown {
  const body = text.replace(/^(?:#[^\n]*\n)*/, "");
  if (!body.startsWith("{") || isTooDeep(body)) return undefined;
  try {
    const value: unknown = JSON.parse(body);
    return doubledKey(body) === undefined ? value : undefined;
  } catch {
    return undefined;
  }
}

/** Formats a value as indented JSON for `plainValue`, with `comment` as a header. */
export function plainText(value: object, comment: string): string {
  const head = comment
    .split("\n")
    .map((line) => `# ${line}\n`)
    .join("");
  return `${head}${JSON.stringify(value, undefined, 2)}\n`;
}
