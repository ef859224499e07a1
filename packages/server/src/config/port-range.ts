/** Parses `FIRST-LAST`, or a single port. Returns undefined for anything else. */
export function portRange(text: string): readonly [first: number, last: number] | undefined {
  const [, from = "0", to = from] = /^\s*(\d{1,5})\s*(?:[-–]\s*(\d{1,5})\s*)?$/.exec(text) ?? [];
  const [first, last] = [Number(from), Number(to)];
  return first > 0 && first <= last && last <= 65_535 ? [first, last] : undefined;
}
