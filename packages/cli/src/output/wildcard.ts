import { note } from "./print.ts";

/** Returns advice for a path such as `/app/*`, where `*` is literal, or undefined for others. */
export function wildcardAdvice(path: string): string | undefined {
  const [, parent, stars] = /^(.*)\/(\*+)$/.exec(path) ?? [];
  if (parent === undefined) return undefined;
  return `${path} is for a node called ${stars}: ${parent || "/"} covers everything below it`;
}

/** Warns about a Vault- or Consul-style trailing `*`: a path already covers its descendants. */
export function noteWildcard(path: string | undefined): void {
  const advice = wildcardAdvice(path ?? "");
  if (advice !== undefined) note(advice);
}
