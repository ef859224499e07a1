import { canonicalJson, parseJson, UnfitJson } from "./canonical-json.ts";
import { utf8Text } from "./utf8.ts";

/** Parses a counter's data, or returns undefined if it is invalid. Empty data is 0. */
export function wholeNumber(data: Uint8Array): bigint | undefined {
  if (data.byteLength === 0) return 0n;
  const text = utf8Text(data).trim();
  if (!/^-?\d{1,16}$/.test(text)) return undefined;
  return Number.isSafeInteger(Number(text)) ? BigInt(text) : undefined;
}

/** Parses set elements or map fields to canonical JSON. Returns an error message if invalid. */
export function partsOf(
  conflict: "set" | "map",
  data: Uint8Array,
): ReadonlyMap<string, string> | string {
  if (data.byteLength === 0) return new Map();
  const wanted =
    conflict === "set"
      ? 'a set must be a JSON array like ["a","b"]'
      : 'a map must be a JSON object like {"a":1}';
  const value = parseJson(utf8Text(data));
  const isFit = conflict === "set" ? Array.isArray(value) : isRecord(value);
  if (!isFit) return `${wanted}, found ${excerpt(data)}`;
  try {
    return Array.isArray(value)
      ? new Map(value.map((item) => [canonicalJson(item), ""]))
      : new Map(
          Object.entries(value as object).map(([key, item]) => {
            return [JSON.stringify(key), canonicalJson(item)];
          }),
        );
  } catch (error) {
    if (error instanceof UnfitJson) return error.message;
    throw error;
  }
}

function isRecord(value: unknown): boolean {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

const excerptMax = 40;

/** Returns the beginning of the data, for use in an error message. */
export function excerpt(data: Uint8Array): string {
  const text = utf8Text(data.subarray(0, 4 * excerptMax));
  if (text === "") return `${data.byteLength} bytes`;
  return JSON.stringify(text.length > excerptMax ? `${text.slice(0, excerptMax)}…` : text);
}
