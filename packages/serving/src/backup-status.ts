import { backupAgeMsMax, type Tree } from "@meridian/tree";
import type { Encodable, IBackupStatus, IStoreReports, IZoneBackup } from "@meridian/wire";

/** What a cluster knows of its continuous backups; undefined if none has reported. */
export function backupStatus(tree: Tree, wallMs: number): IBackupStatus | undefined {
  const { cluster, backups } = tree;
  if (backups.length === 0) return undefined;
  const nowMs = Math.floor(wallMs);
  const reports = backups.map(({ report, reportedMs }) => {
    const { location, path, fault, encryption = "" } = report;
    const silentMs = Math.max(0, Math.floor(nowMs - reportedMs));
    const ageMsMax = backupAgeMsMax(report);
    return { cluster, location, path, fault, silentMs, ageMsMax, encryption };
  });
  return { reports, zones: tree.backupCoverage(nowMs) };
}

/** Leaves out the locations, the names of stores and the agents' texts, which may quote both. */
export function backupsForTenants({ reports, zones }: IBackupStatus): IBackupStatus {
  return {
    reports: reports.map((it) => ({ ...it, location: "", fault: hidden(it.fault) })),
    zones: zones.map(zoneBackupForTenants),
  };
}

/** The same for one zone. */
export function zoneBackupForTenants<Zone extends Encodable<IZoneBackup>>(zone: Zone): Zone {
  return { ...zone, location: "", store: "", cause: hidden(zone.cause ?? "") };
}

/** The same for the reports on stores. */
export function storeReportsForTenants(reports: IStoreReports): IStoreReports {
  const stores = reports.stores.map(({ data, ...report }) => {
    return {
      ...report,
      data: data && { ...data, backup: data.backup && zoneBackupForTenants(data.backup) },
    };
  });
  return { ...reports, stores };
}

function hidden(text: string): string {
  return text && "an admin can see the cause";
}
