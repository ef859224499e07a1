import { isQuorum } from "@meridian/admin";
import { InputError } from "@meridian/input";

import { roundTripMs, type RoundTripTimes } from "../wan/round-trip-times.ts";
import { roundTripTimesOf } from "../wan/table.ts";
import type { PlacedPlatform } from "./region-loss.ts";
import { bestPlacement, costOf, type Placement, type PlacementCost } from "./strict-writes.ts";

/** A node of a fleet file or of a topology file. */
export interface PlannedNode {
  readonly region: string;
  readonly role: string;
  readonly group?: string | undefined;
}

/** Strict write latency for the current and the optimal placement of the global tier. */
export interface WriteLatency {
  /** Where the round-trip times come from. */
  readonly source: string;
  readonly now: PlacementCost;
  /** The optimal placement, or undefined with fewer than three regions. */
  readonly best: PlacementCost | undefined;
  /**
   * Latency by the caller's region with the leader and the voters that a running platform has at
   * present. Undefined without such a platform, or if it has no confirmed leader or no quorum.
   */
  readonly presentMs: Readonly<Record<string, number>> | undefined;
}

/**
 * Estimates the latency of strict writes from the regions in `from` (default: all).
 * @throws {InputError} if there is no global tier, or a region or a round trip is unknown.
 */
export function writeLatency(
  nodes: readonly PlannedNode[],
  wan: string,
  from?: readonly string[],
  running?: PlacedPlatform,
): WriteLatency {
  const regions = [...new Set(nodes.map(({ region }) => region))];
  const times = roundTripTimesOf(wan, regions);
  checkPairs(regions, (a, b) => roundTripMs(times, a, b) !== undefined);
  const callers = from ?? regions;
  const unknown = callers.find((region) => !regions.includes(region));
  if (unknown !== undefined) {
    throw new InputError(`there is no region ${unknown}; the regions are ${regions.join(", ")}`);
  }
  const now = costOf(times, placementOf(nodes), callers);
  const best = bestPlacement(times, regions, callers);
  return {
    source: times.source,
    now,
    best,
    presentMs: running && present(times, running, callers),
  };
}

/** A write commits once the nearest voters that are in service form a quorum. */
function present(
  times: RoundTripTimes,
  { nodes, leader }: PlacedPlatform,
  callers: readonly string[],
): WriteLatency["presentMs"] {
  if (leader === undefined) return undefined;
  const awayMs = (region: string): number => roundTripMs(times, leader, region) ?? Infinity;
  const voters = nodes
    .filter(({ role }) => role === "global-voter" || role === "witness")
    .map(({ group = "", region, isDown }) => ({ group, ms: isDown ? Infinity : awayMs(region) }));
  const enough = voters.filter(({ ms }) => isQuorum(voters, (voter) => voter.ms <= ms));
  const commitMs = Math.min(...enough.map(({ ms }) => ms));
  if (commitMs === Infinity) return undefined;
  return Object.fromEntries(
    callers.map((it) => [it, Math.round(10 * (awayMs(it) + commitMs)) / 10]),
  );
}

/** Derives the placement of the global tier from its voter groups. */
function placementOf(nodes: readonly PlannedNode[]): Placement {
  const voters = nodes.filter(({ role }) => role === "global-voter");
  const [primary] = voters.filter(({ group }) => group === "primary");
  const [secondary] = voters.filter(({ group }) => group === "secondary");
  if (primary === undefined || secondary === undefined) {
    throw new InputError(
      "the platform has no global tier with a primary and a secondary, " +
        "so there are no strict writes to estimate",
    );
  }
  const witnesses = nodes.filter(({ role }) => role === "witness").map(({ region }) => region);
  return { primary: primary.region, secondary: secondary.region, witnesses };
}

function checkPairs(regions: readonly string[], isKnown: (a: string, b: string) => boolean): void {
  for (const a of regions) {
    const b = regions.find((other) => !isKnown(a, other));
    if (b === undefined) continue;
    const message = `the round-trip time between ${a} and ${b} is unknown`;
    throw new InputError(`${message}: pass a latency table with --wan FILE, as for meridian dev`);
  }
}
