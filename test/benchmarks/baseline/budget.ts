/** The share by which a count may exceed that of the baseline. */
const budget = 0.1;

/**
 * Whether a count has grown by more than the budget. `resolution` is the largest difference that
 * the counting itself can cause, which matters only for counts near zero.
 */
export function isOverBudget(was: number, is: number, resolution: number): boolean {
  return is - was > Math.max(was * budget, resolution);
}

/** Formats the growth of a count, as in "200 → 230 (+15.0 %)". */
export function growthOf(was: number, is: number): string {
  return `${was} → ${is}${was === 0 ? "" : ` (+${((is / was - 1) * 100).toFixed(1)} %)`}`;
}
