import { readFleet } from "@meridian/fleet/file";
import {
  groupNames,
  type LocalReadCosts,
  localReadCosts,
  type Placement,
  type PlannedNode,
  type WriteLatency,
  writeLatency,
} from "@meridian/fleet/latency";
import { type FoundPlatform, runningPlatform } from "@meridian/fleet/loss";
import { line, listOf } from "@meridian/input";

import type { Output } from "../command/options.ts";
import { accessTo } from "../connection/fleet-access.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { terminalWidth } from "../output/fitting-table.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { section } from "./paragraphs.ts";

/** Options for `meridian plan latency`. */
export interface LatencyOptions extends Pick<PlatformChoice, "topology"> {
  /**
   * Source of round-trip times, as in `meridian dev`: the built-in table of measurements, or a
   * file.
   */
  readonly wan: string;
  /** Comma-separated list of the regions that writes come from. Defaults to all regions. */
  readonly from?: string | undefined;
  /** The only group to estimate. */
  readonly group?: string | undefined;
  /** Comma-separated list of the regions that would serve strict reads. */
  readonly readers?: string | undefined;
  readonly output: Output;
}

/**
 * `meridian plan latency`: estimates strict write latency from each region, for the current and the
 * optimal placement of each group. Without a fleet file it asks the nodes too, because an outage
 * changes the leader and the quorum.
 */
export async function latency(
  file: string | undefined,
  { topology, wan, from, group, readers, output }: LatencyOptions,
): Promise<ExitCode> {
  if (file !== undefined && topology !== undefined) {
    throw usageError("specify a fleet file or --topology FILE, not both");
  }
  const nodes = file === undefined ? nodesOf(topology) : readFleet(file).nodes;
  const { platform, problems, unknown } = file === undefined ? await stateOf(topology) : planned;
  const callers = listed(from);
  const named = group === "global" ? undefined : group;
  const found = writeLatency(nodes, wan, callers, platform, named);
  const others = (group === undefined ? groupNames(nodes) : []).map((name) => {
    return [name, writeLatency(nodes, wan, undefined, platform, name)] as const;
  });
  const localReads = localReadCosts(nodes, wan, found.now, listed(readers), named);
  if (output === "json") {
    const groups = Object.fromEntries(others.map(([name, each]) => [name, jsonOf(each)]));
    const costs = { source: found.source, ...jsonOf(found), ...(others.length > 0 && { groups }) };
    await printJson({ ...costs, localReads, problems, unknown });
  } else {
    const width = terminalWidth();
    const notes = [section("Wrong already", problems, width), section("Not known", unknown, width)];
    const parts = [
      ...notes,
      textOf(found, file === undefined, tradeOf(found, localReads)),
      ...others.map(([name, each]) => `Group ${name}:\n${textOf(each, file === undefined)}`),
    ];
    await print(parts.filter((part) => part !== "").join("\n"));
  }
  return exitCodes.ok;
}

function listed(text: string | undefined): readonly string[] | undefined {
  return text === undefined ? text : listOf(text);
}

function tradeOf({ now }: WriteLatency, costs: LocalReadCosts | undefined): string {
  if (costs === undefined) return "";
  const rows = Object.entries(costs).map(([region, { readMs, writeMs }]) => {
    return [region, ...[readMs, writeMs].map((ms) => `${now.writeMs[region]} → ${ms}`)];
  });
  return `${table(["WITH --strict-reads local", "READ MS", "WRITE MS"], rows)}\n`;
}

function jsonOf({ now, best, presentMs }: WriteLatency): object {
  return { now, best: best ?? null, presentMs: presentMs ?? null };
}

type State = Pick<FoundPlatform, "problems" | "unknown"> & Partial<Pick<FoundPlatform, "platform">>;

const planned: State = { problems: [], unknown: [] };

/** The estimate for a placement needs no node, so a platform that does not respond is no error. */
async function stateOf(topology: string | undefined): Promise<State> {
  try {
    return await runningPlatform(accessTo({ topology }));
  } catch (error) {
    if (!(error instanceof CommandError) || error.exitCode !== exitCodes.unavailable) throw error;
    return { problems: [], unknown: [error.message] };
  }
}

function nodesOf(topology: string | undefined): readonly PlannedNode[] {
  const found = findPlatform({ topology });
  if (found.topology !== undefined) return found.topology.nodes;
  throw usageError(
    "latencies cannot be derived from endpoints; specify a fleet file or --topology FILE",
  );
}

function textOf({ now, best, presentMs }: WriteLatency, isRunning: boolean, trade = ""): string {
  const usual = Object.entries(now.writeMs);
  const differs = isRunning && usual.some(([region, ms]) => presentMs?.[region] !== ms);
  const present = (cell: unknown): readonly unknown[] => (differs ? [cell] : []);
  const rows = usual.map(([region, ms]) => {
    return [
      region,
      ms,
      best?.writeMs[region] ?? "",
      ...present(presentMs?.[region] ?? "not known"),
    ];
  });
  rows.push(["mean", now.meanMs, best?.meanMs ?? ""]);
  const head = ["STRICT WRITE FROM", differs ? "USUAL MS" : "NOW MS", "BEST MS"];
  const costs = table(differs ? [...head, "PRESENT MS"] : head, rows);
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
  const good = isBest ? "No placement is faster than the current one.\n" : "";
  return `${costs}${good}\n${trade}${where}${best === undefined ? few : ""}`;
}
