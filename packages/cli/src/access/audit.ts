import { setTimeout as sleep } from "node:timers/promises";

import type { AuditCheck, AuditRecord } from "@meridian/admin";
import { listOf } from "@meridian/input";

import { withAdminOrSdk } from "../connection/admin-call.ts";
import { channelOpener } from "../connection/certificates.ts";
import { interruption } from "../data/interruption.ts";
import type { DataOptions } from "../data/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { lookAtFleet } from "../fleet/fleet.ts";
import { type Column, fittingTable, terminalWidth } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import type { AuditLogs } from "./audit-logs.ts";

/** Options for `audit`. */
export interface AuditOptions extends DataOptions {
  readonly follow?: true;
  readonly verify?: true;
  readonly limit: number;
  readonly writes?: string;
}

type Told = AuditRecord & { readonly node: string };

const followPeriodMs = 1_000;
/** How often `--follow` looks for new nodes. It reads their logs from the start. */
const roundsPerSearch = 10;

const columns: readonly Column<Told>[] = [
  { head: "TIME", cell: ({ time }) => time },
  { head: "NODE", cell: ({ node }) => node, expendable: 2 },
  { head: "WHO", cell: ({ who, from }) => (who.length === 0 ? from : who.join(",")) },
  { head: "DID", cell: ({ action }) => action },
  { head: "WHERE", cell: ({ reason, path }) => reason ?? path },
  { head: "DECISION", cell: ({ decision }) => decision, expendable: 1 },
  {
    head: "POSITION",
    cell: ({ position }) => `${position.cluster}/${position.index}`,
    expendable: 3,
  },
];

/** Implements `meridian audit`. Exits with code 8 (partial) if some nodes are unreachable. */
export async function audit(options: AuditOptions): Promise<ExitCode> {
  const { follow, verify, writes, output } = options;
  if ([follow, verify, writes].filter((each) => each !== undefined).length > 1) {
    throw usageError("--follow, --verify and --writes are mutually exclusive");
  }
  if (writes !== undefined) return await choose(writes, options);
  const [{ AuditLogs: Logs }, openChannel] = await Promise.all([
    import("./audit-logs.ts"),
    channelOpener(),
  ]);
  using logs = new Logs(openChannel);
  logs.include((await lookAtFleet(options)).nodes);
  if (verify === true) return await check(logs, output);
  const first = await logs.askAll((reader) => reader.newest(options.limit));
  const records = merged(first.answers).slice(-options.limit);
  if (follow === true) return await goOn(logs, records, options);
  if (output === "json") await printJson({ records, unreachable: first.unreachable });
  else if (records.length > 0) await print(fittingTable(columns, records, terminalWidth()));
  else await print("no denied requests or audited writes\n");
  return first.unreachable.length === 0 ? exitCodes.ok : exitCodes.partial;
}

/** Sets the paths whose writes are audited. */
async function choose(writes: string, options: AuditOptions): Promise<ExitCode> {
  const { auditWrites } = await import("@meridian/admin");
  const paths = writes === "none" ? [] : listOf(writes);
  await withAdminOrSdk<unknown>(
    options,
    (call) => call("auditWrites", { paths }),
    (meridian) => auditWrites(meridian, paths),
  );
  if (options.output === "json") await printJson({ writes: paths });
  return exitCodes.ok;
}

/** Verifies each node's records. Exits with 1 if one was altered, and 8 if some are missing. */
async function check(logs: AuditLogs, output: DataOptions["output"]): Promise<ExitCode> {
  const { answers, unreachable } = await logs.askAll((reader) => reader.verify());
  const checks = [...answers].map(([node, found]) => ({ node, ...found }));
  if (output === "json") {
    const nodes = checks.map((found) => ({ ...found, brokenAt: found.brokenAt ?? null }));
    await printJson({ nodes, unreachable });
  } else {
    const rows = checks.map(({ node, count, last, brokenAt }: AuditCheck & { node: string }) => {
      return [node, count, brokenAt === undefined ? "whole" : `broken at ${brokenAt}`, last];
    });
    await print(table(["NODE", "RECORDS", "CHAIN", "LAST"], rows));
  }
  for (const { node, gaps, skipped, beginsAt } of checks) {
    if (beginsAt) note(`${node} begins at record ${beginsAt}: earlier ones were not checked`);
    if (gaps) note(`${node} may have lost records in a crash, before record ${gaps.join(", ")}`);
    if (skipped) note(`${node} left ${skipped} of its actions unrecorded, as they came too fast`);
  }
  if (checks.some(({ brokenAt }) => brokenAt !== undefined)) return exitCodes.failure;
  const isComplete = checks.every(({ gaps, skipped }) => (gaps ?? skipped) === undefined);
  return isComplete && unreachable.length === 0 ? exitCodes.ok : exitCodes.partial;
}

async function goOn(
  logs: AuditLogs,
  first: readonly Told[],
  options: AuditOptions,
): Promise<ExitCode> {
  const stopped = interruption();
  let records = first;
  for (let round = 1; ; round += 1) {
    for (const record of records) {
      if (options.output === "json") await printJson(record);
      else await print(table(rowOf(record).map(String), []));
    }
    const signal = await Promise.race([stopped, sleep(followPeriodMs)]);
    if (signal !== undefined) return exitCodes.ok;
    if (round % roundsPerSearch === 0) await includeNew(logs, options);
    records = merged((await logs.askAll((reader) => reader.next())).answers);
  }
}

async function includeNew(logs: AuditLogs, options: AuditOptions): Promise<void> {
  try {
    const { nodes } = await lookAtFleet(options);
    for (const node of logs.include(nodes)) note(`reading the audit log of ${node} too`);
  } catch (error) {
    note(`cannot look for new nodes: ${failureOf(error).message}`);
  }
}

function merged(answers: ReadonlyMap<string, readonly AuditRecord[]>): readonly Told[] {
  const told = [...answers].flatMap(([node, records]) => {
    return records.map((record) => ({ node, ...record }));
  });
  return told.sort((a, b) => (a.time < b.time ? -1 : Number(a.time > b.time)));
}

function rowOf(record: Told): readonly unknown[] {
  return columns.map(({ cell }) => cell(record));
}
