import { dotted, type Placeholder, placeholdersIn, type Remark } from "@meridian/input";

/**
 * Finds the placeholders in a document that a node takes literally: all but `{region}` in a zone,
 * and those of `tls.identities`, which stand for parts of a caller's name.
 */
export function literalPlaceholders(document: unknown): readonly Placeholder[] {
  return placeholdersIn(document).filter(({ path, text }) => {
    if (path[0] === "zones") return text !== "{region}";
    return !(path.includes("identities") && /^\{[a-z]+\}$/i.test(text));
  });
}

/** Returns a remark for each placeholder in a valid configuration. */
export function placeholderMistakes(document: unknown): readonly Remark[] {
  return literalPlaceholders(document).map(({ path, text }) => ({
    path: dotted(path),
    message:
      `${text} is not substituted: write the value itself, ` +
      "and move any data that is stored under this name",
  }));
}
