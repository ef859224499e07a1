/**
 * Describes why a caller's region looks like a typo of a known region, or returns undefined. Other
 * names pass, because callers may be in a region without nodes.
 */
export function misspeltRegion(name: string, regions: readonly string[]): string | undefined {
  if (regions.includes(name)) return undefined;
  const meant = regions.find((region) => isSlip(name, region));
  return meant && `there is no region ${name}; did you mean ${meant}?`;
}

/** Whether two names differ by one letter, or by a transposition of two letters. */
function isSlip(a: string, b: string): boolean {
  let from = 0;
  while (from < a.length && a[from] === b[from]) from += 1;
  let end = 0;
  while (end < Math.min(a.length, b.length) - from && a.at(-1 - end) === b.at(-1 - end)) end += 1;
  const left = a.slice(from, a.length - end);
  const right = b.slice(from, b.length - end);
  // us-west-1 and us-west-2 are different regions, not a typo.
  if (/^\d*$/.test(left) && /^\d*$/.test(right) && left !== right) return false;
  if (left.length <= 1 && right.length <= 1) return true;
  return left.length === 2 && left === `${right[1]}${right[0]}` && right.length === 2;
}
