import type { Meridian, ZoneChange, ZonePlan, ZoneRange, ZoneSettings } from "@meridian/client";
import { counted, hasCode, line, listOf } from "@meridian/input";

import { awaitWithdrawal, tellUnconfirmed, unconfirmedJson } from "../access/withdrawal.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { type Column, fittingTable, terminalWidth } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";
import { storesInWords } from "./zone-move.ts";

/** Zone settings given on the command line. */
export interface ZoneFlags extends Omit<ZoneChange, "replicate" | "priority" | "residency"> {
  readonly replicate?: string;
  readonly priority?: string;
  readonly residency?: string;
  readonly dryRun?: boolean;
}

const columns: readonly Column<ZoneSettings>[] = [
  { head: "PREFIX", cell: ({ prefix }) => prefix },
  { head: "CONSISTENCY", cell: ({ consistency }) => consistency },
  {
    head: "HOME",
    cell: ({ home = "", moving }) => (moving ? `${home}, moving to ${moving.to}` : home),
  },
  { head: "CONFLICT", cell: conflictOf },
  {
    head: "DEGRADED",
    cell: ({ consistency, degraded = "refuse" }) => (consistency === "eventual" ? "" : degraded),
  },
  {
    head: "ACKS",
    cell: ({ consistency, acks = "async" }) => (consistency === "strict" ? "" : acks),
    expendable: 1,
  },
  { head: "REPLICATE", cell: replicateOf, expendable: 3 },
  {
    head: "RESIDENCY",
    cell: ({ residency = "all", nextResidency: next }) =>
      String(residency) + (next ? `, narrowing to ${String(next)}` : ""),
    expendable: 2,
  },
];
/** Shown only if some zone has local strict reads. */
const readsColumn: Column<ZoneSettings> = {
  head: "STRICT READS",
  cell: ({ consistency, strictReads = "owner" }) => (consistency === "eventual" ? "" : strictReads),
};

/** The edge column, shown only if some zone is not fully mirrored to edges. */
const edgeColumn: Column<ZoneSettings> = { head: "EDGE", cell: ({ edge = "mirror" }) => edge };

/** Implements `meridian zone ls`. */
export async function list(options: DataOptions): Promise<ExitCode> {
  const zones = await withMeridian(options, (meridian) =>
    meridian.zones.list().catch(showingCopy(meridian, options)),
  );
  if (options.output === "json") await printJson({ zones });
  else await print(tableOf(zones));
  return exitCodes.ok;
}

/** Implements `meridian zone show`. */
export async function show(path: string, options: DataOptions): Promise<ExitCode> {
  const zone = await withMeridian(options, (meridian) =>
    meridian.zones.show(path).catch(showingCopy(meridian, options, path)),
  );
  if (zone === undefined) {
    throw new CommandError(exitCodes.noNode, "NO_NODE", `${path} is not in any zone`);
  }
  if (options.output === "json") await printJson({ path, zone });
  else {
    const copies = zone.copiedBy?.map((cluster) => `${cluster} keeps a mirror because of a move`);
    const notes = [...(copies ?? []), ...storesInWords(zone)].map((text) => line`${text}\n`);
    await print([tableOf([zone]), ...notes].join(""));
  }
  return exitCodes.ok;
}

/** Prints a region's copy of the table in an outage. It may be outdated, so the command fails. */
function showingCopy(meridian: Meridian, { output }: DataOptions, path?: string) {
  return async (error: unknown): Promise<never> => {
    if (output === "json" || !hasCode(error, "GLOBAL_UNAVAILABLE")) throw error;
    const read = meridian.get("/meridian/zones", { consistency: "regional" });
    const copy = await read.catch(() => undefined);
    if (copy === undefined) throw error;
    const { zoneOf } = await import("@meridian/client/rules");
    const zones = JSON.parse(copy.text) as readonly ZoneSettings[];
    await print(tableOf(path === undefined ? zones : [zoneOf(zones, path) ?? []].flat()));
    note(`this is the mirror in ${copy.receipt.servedBy.region}, which may lack recent changes`);
    throw error;
  };
}

/** Implements `meridian zone put`. */
export async function put(
  prefix: string,
  flags: ZoneFlags,
  options: DataOptions,
): Promise<ExitCode> {
  if (flags.dryRun === true) return await plan(prefix, flags, options);
  const change = changeOf(flags);
  const { restrictsMore, zonesPath } = await import("@meridian/tree");
  return await withMeridian(options, async (meridian) => {
    const done = await meridian.zones.put(prefix, await settled(meridian, prefix, change));
    if (!restrictsMore(done.before, done.after)) return await tell(done, options);
    const unconfirmed = await awaitWithdrawal(meridian, zonesPath, options);
    await tell(done, options, unconfirmedJson(unconfirmed));
    return tellUnconfirmed(unconfirmed);
  });
}

/** Implements `meridian zone plan`. Exits with code 5 if the change would be refused. */
export async function plan(
  prefix: string,
  flags: ZoneFlags,
  options: DataOptions,
): Promise<ExitCode> {
  const change = changeOf(flags);
  const found = await withMeridian(options, async (meridian) =>
    meridian.zones.plan(prefix, await settled(meridian, prefix, change)),
  );
  return await tell(found, options);
}

/** Implements `meridian zone rm`. */
export async function remove(
  prefix: string,
  { dryRun }: ZoneFlags,
  options: DataOptions,
): Promise<ExitCode> {
  const found = await withMeridian(options, ({ zones }) =>
    dryRun === true ? zones.plan(prefix, undefined) : zones.remove(prefix),
  );
  return await tell(found, options);
}

function changeOf(flags: ZoneFlags): ZoneChange {
  const { consistency, home, conflict, priority, degraded, residency, outside } = flags;
  const { acks, acksShort, edge, replicate, strictReads } = flags;
  return {
    ...(consistency && { consistency }),
    ...(home !== undefined && { home }),
    ...(replicate !== undefined && {
      replicate: replicate === "none" ? replicate : regionsOf(replicate),
    }),
    ...(conflict && { conflict }),
    ...(priority !== undefined && { priority: listOf(priority) }),
    ...(degraded && { degraded }),
    ...(residency !== undefined && { residency: regionsOf(residency) }),
    ...(outside && { outside }),
    ...(acks !== undefined && { acks }),
    ...(acksShort && { acksShort }),
    ...(edge && { edge }),
    ...(strictReads && { strictReads }),
  };
}

/** Without settings, a new zone is a part of the zone above it, so that it can move on its own. */
async function settled(
  { zones }: Meridian,
  prefix: string,
  change: ZoneChange,
): Promise<ZoneChange> {
  if (Object.keys(change).length > 0) return change;
  const above = await zones.show(prefix);
  if (above !== undefined && above.prefix !== prefix && above.consistency !== "eventual")
    return { consistency: above.consistency };
  throw usageError(
    "specify a setting to change, such as --conflict counter; --help lists all settings",
  );
}

/** Parses a list of regions, or `all`. */
function regionsOf(list: string): "all" | readonly string[] {
  return list === "all" ? "all" : listOf(list);
}

async function tell(plan: ZonePlan, { output }: DataOptions, more: object = {}): Promise<ExitCode> {
  if (output === "json") await printJson({ ...plan, before: plan.before ?? null, ...more });
  else await print(planInWords(plan));
  return plan.misfits.length === 0 ? exitCodes.ok : exitCodes.conflict;
}

function rangeInWords({ path, from, to, gaining, losing, size }: ZoneRange): string {
  const amount = size && `${counted(size.nodes, "znode")}, ${counted(size.bytes, "byte")}`;
  return [
    line`${path}: ${amount ?? "size unknown"}\n`,
    from === to
      ? ""
      : line`  writes go to ${to || "each region"}, not to ${from || "each region"}\n`,
    gaining.length === 0 ? "" : line`  newly stored in ${gaining.join(", ")}\n`,
    losing.length === 0 ? "" : line`  no longer stored in ${losing.join(", ")}\n`,
  ].join("");
}

function planInWords(plan: ZonePlan): string {
  const ranges = plan.ranges?.map(rangeInWords) ?? [];
  const effects = plan.effects.map((effect) => line`${effect}\n`);
  const looked = plan.nodes === 0 ? "" : `Znodes checked: ${plan.nodes}.\n`;
  const misfits = plan.misfits.map(({ path, reason }) => line`  ${path}: ${reason}\n`);
  if (misfits.length > 0) misfits.unshift("The change would be rejected:\n");
  const zone = plan.after === undefined ? "" : tableOf([plan.after]);
  return [zone, ...ranges, ...effects, looked, ...misfits].join("");
}

function tableOf(zones: readonly ZoneSettings[]): string {
  const isSpared = zones.some(({ edge = "mirror" }) => edge !== "mirror");
  const isLocal = zones.some(({ strictReads }) => strictReads === "local");
  const shown = columns.concat(isSpared ? edgeColumn : [], isLocal ? readsColumn : []);
  return fittingTable(shown, zones, terminalWidth());
}

function replicateOf({ consistency, home = "", degraded, replicate }: ZoneSettings): string {
  const isUnmirrored = consistency === "strict" && home !== "" && degraded !== "provisional";
  return String(replicate ?? (isUnmirrored ? "none" : "all"));
}

/** Formats a zone's conflict policy, or returns "" if the zone cannot have conflicts. */
function conflictOf({ consistency, degraded, conflict = "lww", priority }: ZoneSettings): string {
  if (consistency !== "eventual" && degraded !== "provisional") return "";
  return priority === undefined ? conflict : `${conflict}: ${priority.join(",")}`;
}
