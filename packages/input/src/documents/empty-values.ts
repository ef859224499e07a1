import { isBlank } from "../text/blank.ts";

/**
 * Finds the paths of blank text, empty lists and nulls in a parsed document. An empty map is not
 * among them: it is a section whose keys all have their defaults.
 */
export function emptyValuesIn(value: unknown): readonly (readonly PropertyKey[])[] {
  if (typeof value === "string") return isBlank(value) ? [[]] : [];
  if (value === null || (Array.isArray(value) && value.length === 0)) return [[]];
  if (typeof value !== "object") return [];
  return Object.entries(value).flatMap(([key, item]) => {
    const step = Array.isArray(value) ? Number(key) : key;
    return emptyValuesIn(item).map((path) => [step, ...path]);
  });
}
