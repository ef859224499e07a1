import type { LostValue } from "@meridian/client";
import { line } from "@meridian/input";
import { shell } from "@meridian/zones";

import { present, withAdminOrSdk } from "../connection/admin-call.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { type Column, fittingTable, terminalWidth } from "../output/fitting-table.ts";
import { print, printJson } from "../output/print.ts";
import { briefText, dataText, encodeData, isoTime } from "./format.ts";
import type { DataOptions } from "./options.ts";
import { Unanswered } from "./unanswered.ts";

const columns: readonly Column<LostValue>[] = [
  { head: "ID", cell: ({ id }) => id },
  { head: "PATH", cell: ({ path }) => path },
  { head: "VALUE", cell: ({ data, isDeletion }) => (isDeletion ? "(deleted)" : briefText(data)) },
  { head: "WRITTEN IN", cell: ({ region }) => region, expendable: 1 },
  { head: "AT", cell: ({ timeMs }) => isoTime(timeMs), expendable: 2 },
  { head: "LOST BECAUSE", cell: causeOf },
];

/** Implements `meridian journal ls`. */
export async function list(
  path: string | undefined,
  options: DataOptions & { readonly limit?: number },
): Promise<ExitCode> {
  const { limit } = options;
  const gaps = new Unanswered();
  const { regions: unanswered, onUnanswered, omitted, onOmitted } = gaps;
  const entries = await withAdminOrSdk(
    options,
    (call) => gaps.gather((page) => call("listJournal", { path, ...page }), limit),
    (meridian) => meridian.journal.list({ path, limit, onUnanswered, onOmitted }),
  );
  if (options.output === "json")
    await printJson({ entries: entries.map(jsonOf), unanswered, omitted });
  else await print(fittingTable(columns, entries, terminalWidth()));
  return exitCodes.ok;
}

/** `meridian journal show`: prints the details of one journal entry. */
export async function show(id: string, options: DataOptions): Promise<ExitCode> {
  const { onOmitted } = new Unanswered();
  const entry = await withAdminOrSdk(
    options,
    async (call) => {
      const { entries, omitted } = await call("listJournal", { id });
      for (const { region, cause } of omitted) onOmitted(region, cause);
      return present(entries[0]);
    },
    (meridian) => meridian.journal.get(id, { onOmitted }),
  );
  if (options.output === "json") await printJson(jsonOf(entry));
  else await print(storyOf(entry));
  return exitCodes.ok;
}

/** `meridian journal restore`: prints the path that was written. */
export async function restore(id: string, options: DataOptions): Promise<ExitCode> {
  const { entry, token } = await withAdminOrSdk(
    options,
    async (call) => {
      const restored = await call("restoreJournalEntry", { id });
      return { entry: present(restored.entry), token: restored.token };
    },
    async (meridian) => ({ entry: await meridian.journal.restore(id), token: meridian.token }),
  );
  if (options.output === "text") await print(line`${entry.path}\n`);
  else await printJson({ ...jsonOf(entry), token });
  return exitCodes.ok;
}

function storyOf(entry: LostValue): string {
  const { path, data, region, timeMs, lostToTimeMs } = entry;
  const at = lostToTimeMs === 0 ? "" : ` at ${isoTime(lostToTimeMs)}`;
  return [
    entry.isDeletion
      ? line`${region} deleted ${path} at ${isoTime(timeMs)}.\n`
      : line`${region} wrote ${dataText(data)} to ${path} at ${isoTime(timeMs)}.\n`,
    line`This write is not visible because ${causeOf(entry)}${at}.\n`,
    shell`To reapply it: meridian journal restore ${entry.id}\n`,
  ].join("");
}

/** Returns a clause that explains why a value lost a conflict. */
export function causeOf({ reason, region, lostTo }: LostValue): string {
  switch (reason) {
    case "later write":
      return `${lostTo} wrote later`;
    case "earlier write":
      return `${lostTo} wrote earlier`;
    case "deletion":
      return `${lostTo} deleted the znode`;
    case "region priority":
      return `${lostTo} has priority in this zone`;
    case "resolved":
      return `a client in ${lostTo} replaced it with another value`;
    case "provisional":
      return `another client wrote the znode while ${region} was cut off`;
    case "refused by the owner":
      return `it was written while ${region} was cut off, and was later rejected`;
    case "away for too long":
      return `${region} was disconnected for too long`;
    case "home was lost":
      return `${region} was declared lost and replaced by ${lostTo}`;
    default:
      return `${reason}, ${lostTo}`;
  }
}

function jsonOf(entry: LostValue): object {
  const { id, path, data, region, timeMs, reason, lostTo, lostToTimeMs, isDeletion } = entry;
  const time = isoTime(timeMs);
  const lostToTime = isoTime(lostToTimeMs);
  return { id, path, ...encodeData(data), region, time, reason, lostTo, lostToTime, isDeletion };
}
