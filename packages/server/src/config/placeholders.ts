import { dotted, type Placeholder, placeholdersIn } from "@meridian/input";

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

/**
 * Returns a warning for each placeholder in a valid configuration. It is no error, because a node
 * may already have data under such a name.
 */
export function placeholderWarnings(document: unknown): readonly string[] {
  return literalPlaceholders(document).map(
    ({ path, text }) =>
      `${dotted(path)}: ${text} is not substituted and is used as it stands; ` +
      "if that is not intended, write the value itself, and move any data stored under this name",
  );
}
