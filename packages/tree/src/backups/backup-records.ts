import type { Failure } from "../failure.ts";
import { finishHash, type Hash, hashNumber, hashText, newHash } from "../nodes/hash.ts";

/** What a continuous backup has of one cluster, as its agent reports it. */
export interface BackupReport {
  /** The backup location. With `path`, it identifies the backup. */
  readonly location: string;
  /** Root of the subtree that is backed up. */
  readonly path: string;
  /** The agent promises its next report within this time. */
  readonly periodMs: number;
  /** Why the agent cannot save changes, such as a full location; "" if it can. */
  readonly fault: string;
  /** The zones that the cluster writes, with templates filled in. */
  readonly zones: readonly SavedZone[];
  /**
   * "on", "off", or "" if the agent does not tell. It is only shown, and is in no digest: a member
   * of the previous release drops it.
   */
  readonly encryption?: string;
}

/** What a backup has of one zone. */
export interface SavedZone {
  readonly prefix: string;
  /** The id of the store whose root it is, or "". */
  readonly storeId: string;
  /** The last moment to which durable files restore the zone, in Unix milliseconds; 0 if none. */
  readonly untilMs: number;
  /** Why the backup does not follow the zone; "" if it does. */
  readonly lack: string;
}

/** The last report of a backup. */
export interface BackupRecord {
  readonly report: BackupReport;
  readonly reportedMs: number;
}

/** Maximum number of records in a cluster. Logs are replayed through it, so it cannot change. */
const recordsMax = 8;

/**
 * The last reports of a cluster's continuous backups.
 *
 * They are no znodes, for three reasons. A region owns no path below `/meridian`, and must take
 * reports while it is cut off. A report in the change stream would be one more change to back up.
 * And a cluster that starts from a backup must not find a report of the history that it has lost.
 */
export class BackupRecords {
  /** The array is replaced when a record changes. */
  all: readonly BackupRecord[] = [];

  /** Replaces the record of a backup, or returns the refusal of one more. */
  put(record: BackupRecord): Failure | undefined {
    const { location, path } = record.report;
    const at = this.all.findIndex(({ report: it }) => it.location === location && it.path === path);
    if (at < 0 && this.all.length >= recordsMax) {
      const remedy = "remove one with `meridian backup forget`";
      return { code: "QUOTA_EXCEEDED", message: `${recordsMax} backups report already: ${remedy}` };
    }
    this.all = at < 0 ? [...this.all, record] : this.all.with(at, record);
    return undefined;
  }

  /** Deletes the records of a location, or all for "". */
  forget(location: string): void {
    this.all = this.all.filter(({ report }) => location !== "" && report.location !== location);
  }

  /** Zero without records, so that the digest equals that of earlier releases. */
  hash(): Hash {
    if (this.all.length === 0) return { low: 0, high: 0 };
    const hash = newHash();
    for (const { report, reportedMs } of this.all) {
      for (const text of [report.location, report.path, report.fault]) hashText(hash, text);
      for (const number of [report.periodMs, reportedMs]) hashNumber(hash, number);
      for (const { prefix, storeId, untilMs, lack } of report.zones) {
        for (const text of [prefix, storeId, lack]) hashText(hash, text);
        hashNumber(hash, untilMs);
      }
    }
    finishHash(hash);
    return hash;
  }
}
