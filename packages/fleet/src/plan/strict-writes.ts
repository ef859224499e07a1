import { roundTripMs, type RoundTripTimes } from "../wan/round-trip-times.ts";

/** The regions of a group's voters. */
export interface Placement {
  /** Region of the primary group, which leads. */
  readonly primary: string;
  /** Empty if the group has one site. */
  readonly secondary: string;
  /** Region of each witness. */
  readonly witnesses: readonly string[];
}

/** A placement and its strict write latencies. */
export interface PlacementCost extends Placement {
  /** Strict write latency in milliseconds, by the caller's region. */
  readonly writeMs: Readonly<Record<string, number>>;
  readonly meanMs: number;
}

/**
 * Estimates strict write latency in milliseconds: a round trip from the caller to the leader, plus
 * one from the leader to a majority of the faster of the other two voter groups. Callers in the
 * `direct` regions save the second, because their own site and the leader's are a quorum.
 */
export function strictWriteMs(
  times: RoundTripTimes,
  placement: Placement,
  from: string,
  direct: readonly string[] = [placement.secondary],
): number {
  const { primary, secondary, witnesses } = placement;
  if (secondary === "") return distance(times, from, primary);
  if (from !== primary && direct.includes(from)) return distance(times, from, primary);
  const distances = witnesses.map((region) => distance(times, primary, region));
  const majority = Math.floor(distances.length / 2);
  const toWitnesses = distances.toSorted((a, b) => a - b)[majority] ?? Infinity;
  const commitMs = Math.min(distance(times, primary, secondary), toWitnesses);
  return distance(times, from, primary) + commitMs;
}

/** Estimates strict write latency for callers in the given regions. */
export function costOf(
  times: RoundTripTimes,
  { primary, secondary, witnesses }: Placement,
  callers: readonly string[],
  direct?: readonly string[],
): PlacementCost {
  const costs = callers.map((from): [string, number] => {
    const ms = strictWriteMs(times, { primary, secondary, witnesses }, from, direct);
    return [from, rounded(ms)];
  });
  const sum = costs.reduce((total, [, ms]) => total + ms, 0);
  const writeMs = Object.fromEntries(costs);
  return { primary, secondary, witnesses, writeMs, meanMs: rounded(sum / costs.length) };
}

/**
 * Finds the placement with the lowest mean latency for these callers that survives the loss of any
 * one region. Ties go to the placement that is fastest while all calls wait for the leader's
 * quorum, and then after the loss of the primary. Returns undefined if there are fewer than three
 * regions. `directSites` is the number of further sites whose callers need only one round trip.
 */
export function bestPlacement(
  times: RoundTripTimes,
  regions: readonly string[],
  callers: readonly string[],
  directSites: number = 1,
): PlacementCost | undefined {
  const ranked = triplesOf(regions).map(([primary, secondary, third]) => {
    const witnesses = [third, third, third];
    const direct = [secondary, third].slice(0, directSites);
    const cost = costOf(times, { primary, secondary, witnesses }, callers, direct);
    // If the primary is lost, the secondary leads and needs the witnesses for a quorum.
    const after = { primary: secondary, secondary: third, witnesses };
    const laterMs = costOf(times, after, callers, direct).meanMs;
    return { cost, plainMs: costOf(times, cost, callers, []).meanMs, laterMs };
  });
  ranked.sort(
    (a, b) => a.cost.meanMs - b.cost.meanMs || a.plainMs - b.plainMs || a.laterMs - b.laterMs,
  );
  return ranked[0]?.cost;
}

function triplesOf(regions: readonly string[]): readonly (readonly [string, string, string])[] {
  return regions.flatMap((a) => {
    return regions.flatMap((b) => {
      return regions.flatMap((c): [string, string, string][] => {
        return a === b || b === c || a === c ? [] : [[a, b, c]];
      });
    });
  });
}

function distance(times: RoundTripTimes, a: string, b: string): number {
  return roundTripMs(times, a, b) ?? Infinity;
}

function rounded(ms: number): number {
  return Math.round(ms * 10) / 10;
}
