import { Directory } from "@meridian/client/rules";
import { backupRemedy } from "@meridian/control/health";
import { backupCoverage, shell } from "@meridian/tree";
import type { IBackupStatus, IReportedBackup, IZoneBackup } from "@meridian/wire";
import { isGroup } from "../cluster-status.ts";
import type { FleetStatus } from "../fleet-status.ts";
import type { NodeView } from "../node-view.ts";
import { durationText, fault, type Finding, notice } from "./finding.ts";

/** The roles of the nodes that have data, and may have doors. */
export const holderRoles: readonly string[] = [
  "global-voter",
  "regional-voter",
  "regional-observer",
];
/** Number of zones that a finding names. */
const namedMax = 3;

/** The backups of all clusters; undefined if no continuous backup has reported to any. */
export function platformBackups(fleet: FleetStatus): IBackupStatus | undefined {
  const clusters = Object.values(fleet.clusters)
    .filter(({ members }) => members.length > 0)
    .map(({ name }) => ({ name, status: holdersIn(name, fleet)[0]?.status }));
  const reports = clusters.flatMap(({ status }) => status?.backups?.reports ?? []);
  if (reports.length === 0) return undefined;
  const regions = clusters.flatMap(({ name }) => (isGroup(fleet.clusters[name]) ? [] : name));
  const { zones: table } = new Directory({ zones: fleet.zones ?? [] }, "", () => 0);
  const unreported = { regions, zones: table, records: [], stores: [], changedMs: 0, nowMs: 0 };
  const zones = clusters.flatMap(({ name: cluster, status }): readonly IZoneBackup[] => {
    if (status?.backups !== undefined) return status.backups.zones;
    const own = backupCoverage({ ...unreported, cluster });
    return status !== undefined ? own : own.map((zone) => ({ ...zone, state: "unknown" }));
  });
  return { reports, zones };
}

/** The responding members that store a cluster's data: the leader, and then the most advanced. */
export function holdersIn(cluster: string, { nodes, clusters }: FleetStatus): readonly NodeView[] {
  const rankOf = ({ node, status }: NodeView): number =>
    node === clusters[cluster]?.leader ? Number.MAX_SAFE_INTEGER : (status?.appliedIndex ?? 0);
  return nodes
    .filter((it) => it.cluster === cluster && it.status && holderRoles.includes(it.role))
    .toSorted((a, b) => rankOf(b) - rankOf(a));
}

/** The problems of backups. Zones of one cluster with the same cause share a finding. */
export function backupFindings({ reports, zones }: IBackupStatus): readonly Finding[] {
  const groups = new Map<string, readonly [IZoneBackup, ...IZoneBackup[]]>();
  const bad = zones.filter(({ state }) => state === "old" || state === "uncovered");
  for (const zone of bad) {
    const key = JSON.stringify([zone.cluster, zone.state, zone.location, zone.cause]);
    const known = groups.get(key);
    groups.set(key, known === undefined ? [zone] : [...known, zone]);
  }
  const untold = reports.filter(({ cluster, location }) => {
    return !bad.some((it) => it.cluster === cluster && it.location === location && it.cause !== "");
  });
  return [...[...groups.values()].map(problemOf), ...untold.flatMap(noticesOf)];
}

/** The backups that store as plain text what the nodes encrypt, or that do not tell. */
export function plainBackups(
  { reports }: IBackupStatus,
  { nodes }: FleetStatus,
): readonly Finding[] {
  if (!nodes.some(({ status }) => status?.encrypted)) return [];
  return reports.flatMap(({ cluster, location, encryption }) => {
    if (encryption === "on") return [];
    const state =
      encryption === "off"
        ? "is plain text, but the nodes encrypt their data: give its agent a key and a new location"
        : "may be plain text, but the nodes encrypt their data: upgrade its agent";
    return notice(
      "open",
      cluster,
      `the backup of ${cluster}${location && ` to ${location}`} ${state}`,
    );
  });
}

function problemOf(zones: readonly [IZoneBackup, ...IZoneBackup[]]): Finding {
  const [{ cluster, state, location, cause }] = zones;
  const names = zones.map(({ prefix, store }) => (store === "" ? prefix : `store ${store}`));
  const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : "";
  const subject = `${names.slice(0, namedMax).join(", ")}${more} in ${cluster}`;
  const oldestMs = zones.reduce((most, { ageMs }) => Math.max(most, ageMs), 0);
  const age = oldestMs === 0 ? "too" : durationText(oldestMs);
  const what =
    state === "old" ? `the backup of ${subject} is ${age} old` : `no backup covers ${subject}`;
  const remedy = backupRemedy({ cluster, location, state });
  return fault("backup", cluster, `${what}: ${cause && `${cause}; `}${remedy}`);
}

/** The trouble of an agent whose zones are still current, or in another backup. */
function noticesOf(report: IReportedBackup): readonly Finding[] {
  const { cluster, location, silentMs, ageMsMax } = report;
  const subject = `the backup of ${cluster}${location && ` to ${location}`}`;
  if (silentMs <= ageMsMax)
    return report.fault ? [notice("backup", cluster, `${subject} fails: ${report.fault}`)] : [];
  const forget = shell`\`meridian backup forget ${location || "LOCATION"}\``;
  const remedy = `start its agent, or run ${forget}`;
  const text = `${subject} has not reported for ${durationText(silentMs)}: ${remedy}`;
  return [notice("backup", cluster, text)];
}
