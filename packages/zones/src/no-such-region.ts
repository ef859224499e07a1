/** The message for a home that is none of the platform's regions. */
export function noSuchRegion(home: string, regions: readonly string[]): string {
  const known = `regions with a cluster are ${regions.join(", ")}`;
  return `there is no region ${home}; ${regions.length > 0 ? known : "no region has a cluster"}`;
}
