import { MeridianError } from "@meridian/wire";

/**
 * Refuses a region name that looks like a typo of a known region. Callers may also be in a region
 * without a cluster, in which case another region serves them.
 * @throws {MeridianError} BAD_ARGUMENTS, suggesting the region that was probably meant.
 */
export function checkRegion(named: string | undefined, regions: readonly string[]): void {
  if (named === undefined || regions.includes(named)) return;
  const meant = regions.find((region) => isSlip(named, region));
  if (meant === undefined) return;
  throw new MeridianError("BAD_ARGUMENTS", `there is no region ${named}; did you mean ${meant}?`);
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
