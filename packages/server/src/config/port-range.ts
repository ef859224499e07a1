/** Parses `FIRST-LAST`, or a single port. Returns undefined for anything else. */
export function portRange(text: string): readonly [first: number, last: number] | undefined {
  const [, from = "0", to = from] = /^\s*(\d{1,5})\s*(?:[-–]\s*(\d{1,5})\s*)?$/.exec(text) ?? [];
  const first = Number(from);
  const last = Number(to);
  return first > 0 && first <= last && last <= 65_535 ? [first, last] : undefined;
}

/** The ports of stores on a local platform, a standalone node, and in a new fleet file. */
export const usualStorePorts = "23790-23889";

/** Whether a node with these `doors` opens the door of a store on a port. */
export function allowsPort(doors: { readonly ports?: string | undefined }, port: number): boolean {
  const [first, last] = portRange(doors.ports ?? "") ?? [1, 0];
  return port >= first && port <= last;
}
