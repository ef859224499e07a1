/** Text in a document that looks as if a template engine or a shell should have replaced it. */
export interface Placeholder {
  /** The map keys and list indexes that lead to the value. */
  readonly path: readonly PropertyKey[];
  /** The placeholder as written, such as `${region}`. */
  readonly text: string;
  /** Its name in lower case, without punctuation around it: `region`. */
  readonly name: string;
}

const spellings = new RegExp(
  [
    /\$?\{\{[^{}]*\}\}/, // {{ region }}
    /[$%#]\{[^{}]*\}/, // ${region}
    /\$\(\w+\)/, // $(REGION)
    /\{(?![\da-f]{8}-[\da-f-]{27}\}) *[a-z_][\w.-]* *\}/, // {region}, but not a GUID
    /<[a-z_][\w-]*>/, // <region>
    /%[a-z_]{3,}%/, // %REGION%
    /(?<![a-z\d])\$[a-z_]\w*|\$(?:node|set|region)\b/, // $REGION
  ]
    .map(({ source }) => source)
    .join("|"),
  "gi",
);

/** Finds the placeholders in all strings and map keys of a parsed document. */
export function placeholdersIn(value: unknown, path: readonly PropertyKey[] = []): Placeholder[] {
  if (typeof value === "string") {
    return [...value.matchAll(spellings)].map(([text]) => {
      return { path, text, name: text.replaceAll(/^\W+|\W+$/g, "").toLowerCase() };
    });
  }
  // A YAML alias can make a map contain itself. No schema is nested this deeply.
  if (typeof value !== "object" || value === null || path.length > 8) return [];
  return Object.entries(value).flatMap(([key, item]) => {
    const inner = [...path, Array.isArray(value) ? Number(key) : key];
    return [...placeholdersIn(key, inner), ...placeholdersIn(item, inner)];
  });
}

/** Formats a path in a document, such as `cluster[2].address`. */
export function dotted(path: readonly PropertyKey[]): string {
  return path.reduce<string>((text, key) => {
    if (typeof key === "number") return `${text}[${key}]`;
    return text === "" ? String(key) : `${text}.${String(key)}`;
  }, "");
}
