import { line, listOf } from "@meridian/input";

import type { Output } from "../command/options.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { readFleet } from "../deployment/fleet.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { roundTripMs } from "../wan/round-trip-times.ts";
import { roundTripTimesOf } from "../wan/table.ts";
import { bestPlacement, costOf, type Placement, type PlacementCost } from "./strict-writes.ts";

/** Options of `meridian plan latency`. */
export interface LatencyOptions extends Pick<PlatformChoice, "topology"> {
  /** As in `meridian dev`: the measured table, or a file. */
  readonly wan: string;
  /** Comma-separated regions that writes come from. Default: all. */
  readonly from?: string | undefined;
  readonly output: Output;
}

interface PlannedNode {
  readonly region: string;
  readonly role: string;
  readonly group?: string | undefined;
}

/**
 * `meridian plan latency`: estimates strict write latency from each region, for the current and the
 * optimal placement of the global tier.
 */
export async function latency(
  file: string | undefined,
  { topology, wan, from, output }: LatencyOptions,
): Promise<ExitCode> {
  if (file !== undefined && topology !== undefined) {
    throw usageError("name a fleet file or --topology FILE, not both");
  }
  const nodes = file === undefined ? nodesOf(topology) : readFleet(file).nodes;
  const regions = [...new Set(nodes.map(({ region }) => region))];
  const times = roundTripTimesOf(wan, regions);
  checkPairs(regions, (a, b) => roundTripMs(times, a, b) !== undefined);
  const callers = from === undefined ? regions : listOf(from);
  const unknown = callers.find((region) => !regions.includes(region));
  if (unknown !== undefined) {
    throw usageError(`there is no region ${unknown}; the regions are ${regions.join(", ")}`);
  }
  const now = costOf(times, placementOf(nodes), callers);
  const best = bestPlacement(times, regions, callers);
  if (output === "json") await printJson({ source: times.source, now, best: best ?? null });
  else await print(textOf(now, best));
  return exitCodes.ok;
}

function nodesOf(topology: string | undefined): readonly PlannedNode[] {
  const found = findPlatform({ topology });
  if (found.topology !== undefined) return found.topology.nodes;
  throw usageError("endpoints do not tell the distances: name a fleet file or --topology FILE");
}

/** Where the voters of the global tier are, by their groups. */
function placementOf(nodes: readonly PlannedNode[]): Placement {
  const voters = nodes.filter(({ role }) => role === "global-voter");
  const [primary] = voters.filter(({ group }) => group === "primary");
  const [secondary] = voters.filter(({ group }) => group === "secondary");
  if (primary === undefined || secondary === undefined) {
    throw usageError(
      "there is no global tier with a primary and a secondary, so nothing is strict",
    );
  }
  const witnesses = nodes.filter(({ role }) => role === "witness").map(({ region }) => region);
  return { primary: primary.region, secondary: secondary.region, witnesses };
}

function checkPairs(regions: readonly string[], isKnown: (a: string, b: string) => boolean): void {
  for (const a of regions) {
    const b = regions.find((other) => !isKnown(a, other));
    if (b === undefined) continue;
    const message = `the round trip between ${a} and ${b} is not known`;
    throw usageError(`${message}: name a table with --wan FILE, as for meridian dev`);
  }
}

function textOf(now: PlacementCost, best: PlacementCost | undefined): string {
  const rows = Object.entries(now.writeMs).map(([region, ms]) => {
    return [region, ms, best?.writeMs[region] ?? ""];
  });
  rows.push(["mean", now.meanMs, best?.meanMs ?? ""]);
  const costs = table(["STRICT WRITE FROM", "NOW MS", "BEST MS"], rows);
  const placed = (
    name: string,
    { primary, secondary, witnesses }: Placement,
  ): readonly string[] => {
    return [name, primary, secondary, witnesses.join(",")];
  };
  const places = [placed("now", now), ...(best === undefined ? [] : [placed("best", best)])];
  const few = line`Three regions are needed to survive the loss of one.\n`;
  const where = table(["PLACEMENT", "PRIMARY", "SECONDARY", "WITNESSES"], places);
  const isBest = best !== undefined && now.meanMs <= best.meanMs;
  const good = isBest ? "No placement is faster than that of now.\n" : "";
  return `${costs}${good}\n${where}${best === undefined ? few : ""}`;
}
