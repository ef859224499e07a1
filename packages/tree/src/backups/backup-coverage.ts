import { expandPrefix, isWithin, mayHold, parentOf, type ZoneTable } from "@meridian/zones";
import type { StoreRecord } from "../stores/store-record.ts";
import type { BackupRecord, BackupReport, SavedZone } from "./backup-records.ts";

/** The states of a zone's backup, the best first. The last two are problems. */
export const backupStates = ["current", "pending", "old", "uncovered"] as const;

/** How far a zone, or the store at its root, can be restored. */
export interface ZoneBackup {
  readonly prefix: string;
  readonly cluster: string;
  /** Name of the store, or "". */
  readonly store: string;
  /** A zone is `pending` while it is too new in its cluster to be in a report. */
  readonly state: (typeof backupStates)[number];
  /** The last restorable moment, in Unix milliseconds; 0 if none is known. */
  readonly untilMs: number;
  /** Age of that moment; 0 if there is none. */
  readonly ageMs: number;
  /** The location that has the moment, or that should have it; otherwise "". */
  readonly location: string;
  /** Why the state is a problem, if that is known; otherwise "". */
  readonly cause: string;
}

/** What a cluster knows that bears on its backups. */
export interface CoverageGrounds {
  readonly cluster: string;
  /** The regions that have a cluster. */
  readonly regions: readonly string[];
  readonly records: readonly BackupRecord[];
  readonly zones: ZoneTable;
  readonly stores: readonly Pick<StoreRecord, "id" | "name" | "root">[];
  /** When the table of zones or of stores last changed, in Unix milliseconds. */
  readonly changedMs: number;
  readonly nowMs: number;
  /** Limits the result to the zones at and below the root of a zone. Defaults to "/". */
  readonly root?: string | undefined;
}

type Verdict = Pick<ZoneBackup, "state" | "untilMs" | "location" | "cause">;

const uncovered: Verdict = { state: "uncovered", untilMs: 0, location: "", cause: "" };
/** Time for a flush, an election and small differences of clocks. */
const slackMs = 10_000;

/**
 * Returns the last restorable moment of each zone and store that a cluster writes. It infers no
 * moment: each is one that an agent has reported for that zone, or an earlier one.
 */
export function backupCoverage(grounds: CoverageGrounds): readonly ZoneBackup[] {
  const { cluster, records, stores, nowMs } = grounds;
  const storeAt = new Map(stores.map((store) => [store.root, store]));
  const prefixes = zonesOf(grounds);
  const byRecord = records.map((record) => {
    const entries = entriesByZone(record.report, grounds);
    const verdicts = new Map<string, Verdict>();
    for (const prefix of prefixes) {
      const zone = { prefix, storeId: storeAt.get(prefix)?.id, entries: entries.get(prefix) ?? [] };
      const verdict = judge(zone, record, grounds);
      verdicts.set(prefix, verdict);
      // A store is restored as a whole, with the zones inside it. Its root has sorted before them.
      for (let above = parentOf(prefix); above.length > 1; above = parentOf(above)) {
        const ofStore = storeAt.has(above) ? verdicts.get(above) : undefined;
        if (ofStore !== undefined) verdicts.set(above, worse(ofStore, verdict));
      }
    }
    return verdicts;
  });
  return prefixes.map((prefix) => {
    const best = byRecord.map((it) => it.get(prefix) ?? uncovered).reduce(better, uncovered);
    const ageMs = best.untilMs === 0 ? 0 : Math.max(0, nowMs - best.untilMs);
    return { ...best, prefix, cluster, store: storeAt.get(prefix)?.name ?? "", ageMs };
  });
}

/** The age above which a moment of a backup is too old. It allows for one lost report. */
export function backupAgeMsMax({ periodMs }: Pick<BackupReport, "periodMs">): number {
  return 2 * periodMs + slackMs;
}

/** The prefixes of the zones that a cluster writes. Each region writes its eventual zones. */
function zonesOf({ zones, cluster, regions, root = "/" }: CoverageGrounds): readonly string[] {
  const all = zones.zones.flatMap(({ prefix }) =>
    prefix.includes("{") ? expandPrefix(prefix, regions) : prefix,
  );
  return [...new Set(all.filter((prefix) => isWithin(prefix, root)))].sort().filter((prefix) => {
    const ownership = zones.ownership(prefix);
    if (ownership.cluster !== undefined) return ownership.cluster === cluster;
    return regions.includes(cluster) && mayHold(ownership, cluster);
  });
}

/** Groups entries by their present zone. A zone that was deleted has joined the one above it. */
function entriesByZone(
  report: BackupReport,
  { zones, root = "/" }: CoverageGrounds,
): ReadonlyMap<string, SavedZone[]> {
  const entries = new Map<string, SavedZone[]>();
  for (const entry of report.zones.filter(({ prefix }) => isWithin(prefix, root))) {
    const { prefix } = zones.ownership(entry.prefix);
    const known = entries.get(prefix);
    if (known === undefined) entries.set(prefix, [entry]);
    else known.push(entry);
  }
  return entries;
}

/** A present zone, and what one report says of its paths. */
interface ReportedZone {
  readonly prefix: string;
  readonly storeId: string | undefined;
  readonly entries: readonly SavedZone[];
}

function judge(
  { prefix, storeId, entries }: ReportedZone,
  { report, reportedMs }: BackupRecord,
  { nowMs, changedMs }: CoverageGrounds,
): Verdict {
  const { location, path, fault } = report;
  if (!isWithin(prefix, path)) return uncovered;
  const isRecent = (timeMs: number): boolean => nowMs - timeMs <= backupAgeMsMax(report);
  const trouble = fault || (isRecent(reportedMs) ? "" : "its agent has stopped reporting");
  // An earlier store at the same root is not this one.
  const isListed = entries.some(
    (it) => it.prefix === prefix && it.storeId === (storeId ?? it.storeId),
  );
  const untilMs = isListed ? Math.min(...entries.map((it) => it.untilMs)) : 0;
  const lack = entries.find((it) => it.lack !== "")?.lack;
  if (lack !== undefined) return { state: "uncovered", untilMs, location, cause: lack };
  if (untilMs === 0) {
    const isPending = trouble === "" && isRecent(changedMs);
    return { state: isPending ? "pending" : "uncovered", untilMs, location, cause: trouble };
  }
  if (isRecent(untilMs)) return { state: "current", untilMs, location, cause: "" };
  return { state: "old", untilMs, location, cause: trouble };
}

/** The verdict on two parts of one backup: the worse state, and the earlier moment. */
function worse(a: Verdict, b: Verdict): Verdict {
  return { ...(rankOf(b) > rankOf(a) ? b : a), untilMs: Math.min(a.untilMs, b.untilMs) };
}

/** The verdict on two backups of one zone: the better state, and then the later moment. */
function better(a: Verdict, b: Verdict): Verdict {
  const lead = rankOf(a) - rankOf(b) || b.untilMs - a.untilMs || Number(a.location === "");
  return lead > 0 ? b : a;
}

function rankOf({ state }: Verdict): number {
  return backupStates.indexOf(state);
}
