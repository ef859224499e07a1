/**
 * Returns advice for a path such as `/app/*`, where `*` is a literal character. Returns undefined
 * for other paths.
 */
export function wildcardAdvice(path: string): string | undefined {
  const [, parent, stars] = /^(.*)\/(\*+)$/.exec(path) ?? [];
  if (parent === undefined) return undefined;
  return (
    `${path} matches only a znode named ${stars}; ` +
    `use ${parent || "/"} to cover the whole subtree`
  );
}
