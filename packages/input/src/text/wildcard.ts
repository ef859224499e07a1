/** Returns advice for a path such as `/app/*`, where `*` is literal, or undefined for others. */
export function wildcardAdvice(path: string): string | undefined {
  const [, parent, stars] = /^(.*)\/(\*+)$/.exec(path) ?? [];
  if (parent === undefined) return undefined;
  return `${path} is for a node called ${stars}: ${parent || "/"} covers everything below it`;
}
