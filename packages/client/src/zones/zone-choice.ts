/** The fields needed to select a zone. */
interface Prefixed {
  readonly prefix: string;
}

/** Component of a prefix that stands for any region. */
export const template = "{region}";

/**
 * The zone with the longest prefix that covers a path. Among equally long prefixes, a literal name
 * wins over the template at the first component that differs.
 */
export function zoneOf<Zone extends Prefixed>(
  zones: readonly Zone[],
  path: string,
): Zone | undefined {
  const covering = zones.filter(({ prefix }) => covers(prefix, path));
  return covering.reduce<Zone | undefined>((best, zone) => {
    return best === undefined || precedes(zone.prefix, best.prefix) ? zone : best;
  }, undefined);
}

/** Whether a path is at or below a prefix, in which `{region}` stands for any name. */
export function covers(prefix: string, path: string): boolean {
  if (prefix === "/") return true;
  const components = path.split("/");
  return prefix.split("/").every((part, place) => {
    return part === components[place] || (part === template && components[place] !== undefined);
  });
}

/** The paths that a prefix stands for: itself, or one for each region. */
export function rootsOf(prefix: string, regions: readonly string[]): readonly string[] {
  const parts = prefix.split("/");
  const place = parts.indexOf(template);
  return place === -1 ? [prefix] : regions.map((region) => parts.with(place, region).join("/"));
}

function precedes(a: string, b: string): boolean {
  if (depthOf(a) !== depthOf(b)) return depthOf(a) > depthOf(b);
  return templateIn(a) > templateIn(b);
}

/** Index of the template in a prefix, or an index past its end if there is none. */
function templateIn(prefix: string): number {
  const parts = prefix.split("/");
  return parts.includes(template) ? parts.indexOf(template) : parts.length;
}

function depthOf(prefix: string): number {
  return prefix === "/" ? 0 : prefix.split("/").length;
}
