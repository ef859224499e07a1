import { dotted, type Placeholder, type Remark } from "@meridian/input";
import { literalPlaceholders } from "@meridian/server/config";

/** The placeholders that a fleet file substitutes in its settings. */
export const substituted: readonly string[] = ["{node}", "{set}", "{region}"];

/** Finds the fleet's own placeholders in another spelling, such as `${region}`: errors. */
export function misspeltPlaceholders(document: unknown): readonly Remark[] {
  return strays(document)
    .filter(({ path, name }) => knownAt(path).includes(`{${name}}`))
    .map(({ path, text, name }) => {
      const remedy = `write {${name}}, and move any data that nodes stored under the other name`;
      return { path: dotted(path), message: `${text} is not a placeholder here: ${remedy}` };
    });
}

/** Finds all other placeholders. The file cannot tell whether nodes have data under such a name. */
export function unknownPlaceholders(document: unknown): readonly Remark[] {
  return strays(document).map(({ path, text }) => ({
    path: dotted(path),
    message:
      `${text} is not substituted, and only a node that has data starts with it: ` +
      `write the value itself or use ${knownAt(path).join(", ")}`,
  }));
}

function strays(document: unknown): readonly Placeholder[] {
  return literalPlaceholders(document).filter(({ path, text }) => !knownAt(path).includes(text));
}

function knownAt(path: readonly PropertyKey[]): readonly string[] {
  return path[0] === "zones" || path[0] === "backup" ? ["{region}"] : substituted;
}
