import { isQuorum } from "@meridian/admin";
import { InputError } from "@meridian/input";

import { roundTripMs, type RoundTripTimes } from "../wan/round-trip-times.ts";
import { roundTripTimesOf } from "../wan/table.ts";
import { groupIn, groupNames, type PlacedGroup, type PlacedPlatform } from "./platform-model.ts";
import {
  bestPlacement,
  costOf,
  type Placement,
  type PlacementCost,
  strictWriteMs,
} from "./strict-writes.ts";

/** A node of a fleet file or of a topology file. */
export interface PlannedNode {
  readonly region: string;
  readonly role: string;
  readonly group?: string | undefined;
  readonly memberOf?: string | undefined;
}

/** Strict write latency for the current and the optimal placement of a group. */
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

const voterRoles: readonly string[] = ["global-voter", "witness"];

/**
 * Estimates the latency of strict writes to a group, or else to the global tier. The regions in
 * `from` write: by default, the primary of a group, and all regions for the global tier.
 * @throws {InputError} if there is no such group, or a region or a round trip is unknown.
 */
export function writeLatency(
  nodes: readonly PlannedNode[],
  wan: string,
  from?: readonly string[],
  running?: PlacedPlatform,
  group?: string,
): WriteLatency {
  const regions = [...new Set(nodes.map(({ region }) => region))];
  const times = roundTripTimesOf(wan, regions);
  checkPairs(regions, (a, b) => roundTripMs(times, a, b) !== undefined);
  const placement = placementOf(nodes, group);
  const callers = from ?? (group === undefined ? regions : [placement.primary]);
  const unknown = callers.find((region) => !regions.includes(region));
  if (unknown !== undefined) {
    throw new InputError(`there is no region ${unknown}; the regions are ${regions.join(", ")}`);
  }
  const direct = directRegions(nodes, group, placement.primary);
  const now = costOf(times, placement, callers, direct);
  const best = bestPlacement(times, regions, callers, Math.max(1, direct.length));
  return {
    source: times.source,
    now,
    best,
    presentMs: running && present(times, groupIn(running, group), callers),
  };
}

/** The latencies of a region's strict reads and writes, in a zone with local strict reads. */
export type LocalReadCosts = Readonly<Record<string, { readMs: number; writeMs: number }>>;

/**
 * Estimates both sides of local strict reads in `readers`, by default all regions with a cluster.
 * A read at the owner takes as long as a write there. Undefined if no region can read.
 * @throws {InputError} if a reader has no cluster.
 */
export function localReadCosts(
  nodes: readonly PlannedNode[],
  wan: string,
  { writeMs, ...placement }: PlacementCost,
  readers?: readonly string[],
  group?: string,
): LocalReadCosts | undefined {
  const able = nodes.filter(({ role }) => role === "regional-voter").map(({ region }) => region);
  const reading = readers ?? able;
  const unable = reading.find((region) => !able.includes(region));
  if (unable !== undefined)
    throw new InputError(`${unable} has no regional cluster, so it cannot serve strict reads`);
  if (reading.length === 0) return undefined;
  const times = roundTripTimesOf(wan, [...new Set(nodes.map(({ region }) => region))]);
  const tripMs = (from: string, to: string): number => roundTripMs(times, from, to) ?? 0;
  const { primary } = placement;
  const direct = directRegions(nodes, group, primary);
  /** The site whose voter a region calls and follows. */
  const siteOf = (region: string): string => (direct.includes(region) ? region : primary);
  // The write travels by the leader to a reader, and the reader's mark back to the caller.
  const settledMs = (caller: string, reader: string): number => {
    const stops = [primary, reader, siteOf(reader), siteOf(caller), caller];
    const wayMs = stops.reduce((sum, to, at) => sum + tripMs(stops[at - 1] ?? caller, to) / 2, 0);
    return wayMs + (direct.includes(reader) ? 0 : strictWriteMs(times, placement, primary));
  };
  return Object.fromEntries(
    Object.entries(writeMs).map(([region, ms]) => {
      const readMs = reading.includes(region) ? 2 * tripMs(region, region) : ms;
      const slowestMs = Math.max(ms, ...reading.map((reader) => settledMs(region, reader)));
      return [region, { readMs, writeMs: Math.round(10 * slowestMs) / 10 }];
    }),
  );
}

/** A write commits once the nearest voters that are in service form a quorum. */
function present(
  times: RoundTripTimes,
  { nodes, leader }: PlacedGroup,
  callers: readonly string[],
): WriteLatency["presentMs"] {
  if (leader === undefined) return undefined;
  const awayMs = (region: string): number => roundTripMs(times, leader, region) ?? Infinity;
  const voters = nodes.map(({ group = "", region, isDown }) => ({
    group,
    ms: isDown ? Infinity : awayMs(region),
  }));
  const enough = voters.filter(({ ms }) => isQuorum(voters, (voter) => voter.ms <= ms));
  const commitMs = Math.min(...enough.map(({ ms }) => ms));
  if (commitMs === Infinity) return undefined;
  return Object.fromEntries(
    callers.map((it) => {
      const ms = awayMs(it) + (isDirect(nodes, leader, it) ? 0 : commitMs);
      return [it, Math.round(10 * ms) / 10];
    }),
  );
}

/** The regions for which `isDirect` holds in a group, or else in the global tier. */
function directRegions(
  nodes: readonly PlannedNode[],
  group: string | undefined,
  leader: string,
): readonly string[] {
  const voters = nodes.filter((it) => it.memberOf === group && voterRoles.includes(it.role));
  const regions = [...new Set(voters.map(({ region }) => region))];
  return regions.filter((region) => isDirect(voters, leader, region));
}

/** Whether the full voters of a region commit with those of the leader's, in one round trip. */
function isDirect(
  nodes: readonly (PlannedNode & { readonly isDown?: boolean })[],
  leader: string,
  caller: string,
): boolean {
  const voters = nodes.map((it) => ({ ...it, group: it.group ?? "" }));
  const suffice = (...regions: readonly string[]): boolean =>
    isQuorum(voters, (it) => it.role !== "witness" && !it.isDown && regions.includes(it.region));
  return !suffice(leader) && suffice(leader, caller);
}

/** Derives the placement of a group, or else of the global tier, from its voter groups. */
function placementOf(all: readonly PlannedNode[], name: string | undefined): Placement {
  const nodes = all.filter(({ memberOf }) => memberOf === name);
  if (name !== undefined && nodes.length === 0) {
    const known = ["global", ...groupNames(all)].join(", ");
    throw new InputError(`there is no group ${name}; the groups are ${known}`);
  }
  const voters = nodes.filter(({ role }) => role === "global-voter");
  const primary = voters.find(({ group }) => group === "primary") ?? voters[0];
  const secondary = voters.find(({ group }) => group !== primary?.group);
  if (primary === undefined || (secondary === undefined && name === undefined)) {
    throw new InputError(
      "the platform has no global tier with a primary and a secondary, " +
        "so there are no strict writes to estimate",
    );
  }
  // A third site of full voters counts in the quorum as witnesses do.
  const witnesses = nodes
    .filter(({ role, group }) => {
      const isThird = group !== primary.group && group !== secondary?.group;
      return role === "witness" || (role === "global-voter" && isThird);
    })
    .map(({ region }) => region);
  return { primary: primary.region, secondary: secondary?.region ?? "", witnesses };
}

function checkPairs(regions: readonly string[], isKnown: (a: string, b: string) => boolean): void {
  for (const a of regions) {
    const b = regions.find((other) => !isKnown(a, other));
    if (b === undefined) continue;
    const message = `the round-trip time between ${a} and ${b} is unknown`;
    throw new InputError(`${message}: pass a latency table with --wan FILE, as for meridian dev`);
  }
}
