import { isBlank } from "../text/blank.ts";

/**
 * Finds the paths of blank text, empty lists and nulls in a parsed document. An empty map is not
 * among them: it is a section whose keys all have their defaults.
 */
export function emptyValuesIn(
  value: unknown,
  ancestors: readonly unknown[] = [],
): readonly (readonly PropertyKey[])[] {
  if (typeof value === "string") return isBlank(value) ? [[]] : [];
  if (value === null || (Array.isArray(value) && value.length === 0)) return [[]];
  // A YAML alias can make a map contain itself.
  if (typeof value !== "object" || ancestors.includes(value)) return [];
  return Object.entries(value).flatMap(([key, item]) => {
    const step = Array.isArray(value) ? Number(key) : key;
    return emptyValuesIn(item, [...ancestors, value]).map((path) => [step, ...path]);
  });
}
