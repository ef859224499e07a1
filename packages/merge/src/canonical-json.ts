/** Maximum nesting depth of arrays and objects. */
const depthMax = 32;

/** Thrown when a JSON value cannot be canonicalized identically in every region. */
export class UnfitJson extends Error {
  override readonly name = "UnfitJson";
}

/**
 * Serializes a value with sorted keys and no whitespace, so equal values give equal strings.
 * @throws {UnfitJson} if a value cannot be represented exactly or is nested too deeply.
 */
export function canonicalJson(value: unknown, depth = 0): string {
  if (depth > depthMax) throw new UnfitJson(`values may be nested at most ${depthMax} levels deep`);
  if (typeof value === "number" && Number.isInteger(value) && !Number.isSafeInteger(value)) {
    throw new UnfitJson("JSON cannot represent an integer above 2^53 - 1 exactly: use a string");
  }
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) {
    return `[${value.map((item) => canonicalJson(item, depth + 1)).join(",")}]`;
  }
  return jsonObject(
    Object.entries(value).map(([key, item]) => [key, canonicalJson(item, depth + 1)]),
  );
}

/** Serializes an object from keys and already encoded values, sorted by key. */
export function jsonObject(fields: readonly (readonly [string, string])[]): string {
  const sorted = fields.toSorted(([a], [b]) => (a < b ? -1 : 1));
  return `{${sorted.map(([key, text]) => `${JSON.stringify(key)}:${text}`).join(",")}}`;
}

/** Parses JSON text. Returns undefined if it is malformed. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
