import {
  brokenGoals,
  type FoundPlatform,
  type Goals,
  loseRegion,
  lossText,
  pauseText,
  platformOfFile,
  type RegionLoss,
  repairText,
  runningPlatform,
  zoneLossJson,
  zonesOf,
} from "@meridian/fleet/loss";
import { counted } from "@meridian/input";

import type { Output } from "../command/options.ts";
import { accessTo } from "../connection/fleet-access.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { type Column, fittingTable, terminalWidth } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";
import { section, wrapped } from "./paragraphs.ts";

/** Options for `meridian plan lose`. */
export interface LoseOptions extends PlatformChoice, Goals {
  /** A fleet file to analyze instead of a running platform. */
  readonly fleet?: string;
  /** Round-trip times between the regions of a fleet file. */
  readonly wan: string;
  /** Prefixes of the zones to analyze. Defaults to all zones. */
  readonly zone?: readonly string[];
  readonly output: Output;
}

/** A region loss, with the number of clients that other regions would take over. */
type ToldLoss = RegionLoss & { readonly clients: number | undefined };

const assumed = [
  "writes are lost only if the disks of the region are never recovered",
  "an election takes twice the longest election timeout",
];

/**
 * `meridian plan lose`: predicts the effect on each zone of losing one region, or each region in
 * turn. Exits with code 1 if a goal would be violated.
 */
export async function lose(region: string | undefined, options: LoseOptions): Promise<ExitCode> {
  const { fleet, wan, zone: prefixes, output, topology, endpoints } = options;
  if (fleet !== undefined && (topology ?? endpoints) !== undefined) {
    throw usageError("specify a fleet file or a running platform, not both");
  }
  const found =
    fleet === undefined ? await runningPlatform(accessTo(options)) : platformOfFile(fleet, wan);
  const { platform, problems, unknown } = found;
  const regions = [...new Set(platform.nodes.map((node) => node.region))];
  checkNames("region", region === undefined ? [] : [region], regions);
  const named = zonesOf(platform).map(({ zone }) => zone);
  const known = new Set([...platform.zones, ...named].map(({ prefix }) => prefix));
  checkNames("zone", prefixes ?? [], [...known]);
  const losses = (region === undefined ? regions : [region]).map((name): ToldLoss => {
    return { ...loseRegion(platform, name, prefixes), clients: found.clientsIn(name) };
  });
  const broken = losses.flatMap((loss) => brokenGoals(loss, options));
  const assumptions = [...assumed, ...found.assumptions];
  if (output === "json") {
    await printJson({ losses: losses.map(jsonOf), broken, assumptions, problems, unknown });
  } else await print(textOf(losses, { ...found, assumptions }, terminalWidth()));
  if (output === "text") for (const sentence of broken) note(sentence);
  return broken.length === 0 ? exitCodes.ok : exitCodes.failure;
}

function checkNames(kind: string, names: readonly string[], known: readonly string[]): void {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  throw usageError(`unknown ${kind} ${unknown}; expected one of ${known.join(", ")}`);
}

/**
 * Converts a region loss for JSON output. That has `leaders` only if there are groups, and
 * `possibleLeaders` only for those whose election is open.
 */
function jsonOf(loss: ToldLoss): object {
  const { region, leader, leaders, possibleLeaders, zones, nodes, critical, clients } = loss;
  const open = [...possibleLeaders].filter(([, regions]) => regions.length > 1);
  const doubts = open.length > 0 && { possibleLeaders: Object.fromEntries(open) };
  const named = [...leaders].map(([group, at]) => [group, at ?? null] as const);
  const groups = named.length > 0 && { leaders: Object.fromEntries(named) };
  const told = zones.map(zoneLossJson);
  return {
    region,
    zones: told,
    nodes,
    critical,
    ...groups,
    ...doubts,
    clients,
    leader: leader ?? null,
  };
}

type Row = RegionLoss["zones"][number] & { readonly region: string };

const columns: readonly Column<Row>[] = [
  { head: "WITHOUT", cell: ({ region }) => region },
  { head: "ZONE", cell: ({ prefix }) => prefix },
  { head: "CONSISTENCY", cell: ({ consistency }) => consistency, expendable: 1 },
  { head: "DOWNTIME", cell: pauseText },
  { head: "LOST", cell: lossText },
  { head: "REPAIR", cell: (zone) => repairText(zone).remedy, expendable: 2 },
];

/** Renders the plan for a terminal of `width` columns. Repairs that do not fit follow the table. */
export function textOf(
  losses: readonly ToldLoss[],
  { platform, problems, unknown, assumptions }: FoundPlatform,
  width: number | undefined,
): string {
  const rows = losses.flatMap(({ region, zones }) => zones.map((zone) => ({ ...zone, region })));
  const table = fittingTable(columns, rows, width);
  const hasRepairs = /^.* REPAIR\n/.test(table);
  // A zone can move only once the global tier accepts writes, so its repair comes first.
  const ordered = rows.toSorted((a, b) => Number(a.home !== "") - Number(b.home !== ""));
  const repairs = ordered.flatMap((zone) => {
    const { region, prefix } = zone;
    const { remedy, advice } = repairText(zone);
    const without = losses.length > 1 ? `without ${region}, ` : "";
    const told = advice === "" ? [] : [wrapped(`- ${without}${prefix}: ${advice}`, width, "  ")];
    // A command stays on one line, so that it can be copied.
    return remedy === "" || hasRepairs
      ? told
      : [wrapped(`- ${without}${remedy}`, undefined), ...told];
  });
  const hasGlobal = platform.nodes.some(({ role }) => role === "global-voter");
  return [
    table,
    losses.map((loss) => wrapped(sentenceOf(loss, hasGlobal), width)).join(""),
    repairs.length === 0 ? "" : `Repairs:\n${[...new Set(repairs)].join("")}`,
    section("Wrong already", problems, width),
    section("Not known", unknown, width),
    section("Assumptions", assumptions, width),
  ]
    .filter((part) => part !== "")
    .join("\n");
}

function sentenceOf(loss: ToldLoss, hasGlobal: boolean): string {
  const { region, leaders, possibleLeaders, nodes, clients, critical } = loss;
  const from = (group: string): string | undefined => possibleLeaders.get(group)?.join(" or ");
  const leads = hasGlobal ? `${from("global") ?? "no region"} leads and ` : "";
  const left = `${nodes.after} of ${counted(nodes.all, "node")} remain`;
  const moved = clients ? ` to serve ${counted(clients, "additional SDK client")}` : "";
  const next = critical.join(" or ");
  const then = next === "" ? "" : `; losing ${next} as well would stop strict writes`;
  const groups = [...leaders.keys()].map((name) => {
    const at = from(name);
    return ` Group ${name} ${at === undefined ? "has no leader" : `is led from ${at}`}.`;
  });
  return `Without ${region}, ${leads}${left}${moved}${then}.${groups.join("")}`;
}
