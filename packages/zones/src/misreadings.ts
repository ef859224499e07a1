import { nameOf } from "./path.ts";

/** What a reader finds of a value that is stored in another layout than its zone's, by type. */
export const misreadings: Readonly<Record<string, string>> = {
  counter: "the counter would read 0",
  set: "the set would be empty",
  map: "the map would be empty",
};

/**
 * Whether a znode is named as a part of a spread counter or set is. A region's share has that
 * region's name, and an element its own text as its name. A map's fields have no such mark.
 */
export function isNamedAsPart(
  type: string,
  { path, text }: Readonly<Record<"path" | "text", string>>,
  regions: readonly string[],
): boolean {
  const name = nameOf(path);
  if (type === "counter") return regions.includes(name);
  return type === "set" && name === encodeURIComponent(text);
}
