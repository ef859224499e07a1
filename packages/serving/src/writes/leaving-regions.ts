import {
  expandPrefix,
  mayHold,
  type Tree,
  zonesPath,
  type ZoneTable,
  type ZoneViolation,
} from "@meridian/tree";
import type { RegionsAsked } from "../platform/regions-asked.ts";

/** A region that a new table bars from an eventual zone, and the holders that remain. */
export interface Departure {
  readonly path: string;
  readonly region: string;
  readonly remaining: readonly string[];
}

/** The regions that would purge an eventual zone. A region's removal drains it by itself. */
export function departuresIn(tree: Tree, table: ZoneTable): readonly Departure[] {
  const regions = tree.regions.filter((name) => {
    return !tree.regionList.some(({ region, state }) => region === name && state === "leaving");
  });
  const zones = [...tree.zonesInForce, ...table.zones];
  const roots = new Set(zones.flatMap(({ prefix }) => expandPrefix(prefix, regions)));
  return [...roots].flatMap((path) => {
    const [old, now] = [tree.ownership(path), table.ownership(path)];
    if (old.cluster !== undefined || now.cluster !== undefined) return [];
    const holders = regions.filter((region) => mayHold(old, region));
    const remaining = holders.filter((region) => mayHold(now, region));
    return holders.flatMap((region) => (mayHold(now, region) ? [] : { path, region, remaining }));
  });
}

/** Refuses a departure unless every remaining holder has all that the region has written. */
export async function faultOfDeparture(
  { path, region, remaining }: Departure,
  asked: RegionsAsked,
): Promise<ZoneViolation | undefined> {
  const last = await asked.copyIfAny(region, zonesPath);
  if (last === undefined) {
    const remedy = "try again when it is back, or remove the region";
    return { path, reason: `${region} does not respond, and may have unsent writes: ${remedy}` };
  }
  const after = [{ cluster: region, incarnation: last.incarnation, index: last.index }];
  const copies = await Promise.all(remaining.map((it) => asked.copyIfAny(it, zonesPath, after)));
  const behind = remaining.find((_, at) => copies[at] === undefined);
  if (behind === undefined) return undefined;
  return {
    path,
    reason: `${behind} has not confirmed that it has all writes of ${region}: try again`,
  };
}
