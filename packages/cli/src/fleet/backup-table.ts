import { counted, durationText } from "@meridian/input";
import type { IBackupStatus, IStore, IZoneBackup } from "@meridian/wire";

import { type Column, fittingTable } from "../output/fitting-table.ts";

type Row = IZoneBackup & { readonly name: string };

/** Maximum number of zones listed without `--backups`, so that the output fits on a screen. */
const listedMax = 16;

const columns: readonly Column<Row>[] = [
  { head: "BACKUP OF", cell: ({ name }) => name },
  { head: "CLUSTER", cell: ({ cluster }) => cluster, expendable: 2 },
  { head: "STATE", cell: ({ state }) => state },
  { head: "RESTORABLE TO", cell: ({ untilMs }) => (untilMs === 0 ? "-" : momentText(untilMs)) },
  { head: "AGE", cell: (it) => (it.untilMs === 0 ? "-" : ageText(it.ageMs)), expendable: 1 },
  { head: "LOCATION", cell: ({ location }) => location, expendable: 3 },
];

/**
 * Renders the last restorable moment of each zone and store. If there are many, and `isWhole` is
 * not set, those of one cluster and state share a row, which has their earliest moment.
 */
export function backupTable(
  backups: IBackupStatus | undefined,
  isWhole: boolean,
  width: number | undefined,
): string {
  if (backups === undefined) return "no continuous backup has reported to this platform\n";
  const rows = backups.zones.map((zone) => {
    return { ...zone, name: zone.store === "" ? zone.prefix : `store ${zone.store}` };
  });
  if (isWhole || rows.length <= listedMax) return fittingTable(columns, rows, width);
  const hint = `use --backups to list all ${rows.length} zones and stores\n`;
  return fittingTable(columns, summed(rows), width) + hint;
}

/** Describes the backup of a store, as its home reports it. */
export function backupText({ facts }: IStore): string {
  if (facts === undefined) return "unknown";
  const { backup } = facts;
  if (backup === undefined) return "none has reported to its home";
  const { state, untilMs, ageMs } = backup;
  if (untilMs === 0) return state === "pending" ? "pending: not in a report yet" : state;
  return `${state}, restorable to ${momentText(untilMs)} (${ageText(ageMs)} ago)`;
}

/** Names the cause of a problem with a store's backup, if it is known and is no alarm yet. */
export function backupNotes({ name, facts, health }: IStore): readonly string[] {
  if (health?.alarms.some(({ kind }) => kind === "backup")) return [];
  const { cause = "" } = facts?.backup ?? {};
  return cause === "" ? [] : [`the backup of store ${name} has a problem: ${cause}`];
}

function summed(rows: readonly Row[]): readonly Row[] {
  const groups = new Map<string, { readonly earliest: Row; readonly count: number }>();
  for (const row of rows) {
    const key = JSON.stringify([row.cluster, row.state, row.location]);
    const { earliest = row, count = 0 } = groups.get(key) ?? {};
    groups.set(key, {
      earliest: row.untilMs < earliest.untilMs ? row : earliest,
      count: count + 1,
    });
  }
  return [...groups.values()].map(({ earliest, count }) => {
    return count === 1 ? earliest : { ...earliest, name: counted(count, "zone") };
  });
}

/** Rounds down, so that `--at` accepts the text. */
function momentText(timeMs: number): string {
  return `${new Date(timeMs).toISOString().slice(0, -5)}Z`;
}

function ageText(ageMs: number): string {
  return durationText(Math.max(1, ageMs));
}
