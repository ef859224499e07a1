/** Stands for text that was set, and is not shown. */
const leftOut = "(left out)";

/**
 * Copies a JSON value with its numbers and booleans, and with only the text of the listed fields.
 * So the text of a field that is added later stays out until it is listed.
 *
 * `fields` are separated by white space. Each is a path such as `mirrors.origin`, without the
 * positions in arrays. `*` stands for any key of a map. The keys of maps are always kept.
 */
export function withListedText<T>(value: T, fields: string): T {
  const paths = fields.match(/\S+/g) ?? [];
  return copyOf(
    value,
    paths.map((path) => path.split(".")),
  ) as T;
}

function copyOf(value: unknown, paths: readonly (readonly string[])[]): unknown {
  if (typeof value === "string")
    return value === "" || paths.some(({ length }) => length === 0) ? value : leftOut;
  if (typeof value !== "object" || value === null) return value;
  if (ArrayBuffer.isView(value)) return leftOut;
  if (Array.isArray(value)) return value.map((item) => copyOf(item, paths));
  const entries = Object.entries(value).map(([key, item]) => {
    const below = paths.flatMap(([first, ...rest]) =>
      first === key || first === "*" ? [rest] : [],
    );
    return [key, copyOf(item, below)];
  });
  return Object.fromEntries(entries);
}
