import type { BackupReport } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import type { FleetStatus } from "./fleet-status.ts";
import { holdersIn } from "./health/backup-health.ts";

/** A connection on which a cluster's records of backups are changed. */
interface BackupChannel {
  admin(
    method: "reportBackup" | "forgetBackup",
    request: object,
    options: { readonly deadlineMs: number },
  ): Promise<object>;
}

/** The way to the nodes of a platform. */
export interface BackupAccess {
  /** Polls every node. */
  look(): Promise<FleetStatus>;
  withChannel<T>(address: string, work: (channel: BackupChannel) => Promise<T>): Promise<T>;
}

/** A member waits 10 s for the commit, and then says that the outcome is unknown. */
const deadlineMs = 12_000;

/**
 * Tells a cluster how far a continuous backup can be restored. It makes one attempt.
 */
export async function reportBackup(
  access: BackupAccess,
  cluster: string,
  report: BackupReport,
): Promise<void> {
  await access.withChannel(memberOf(await access.look(), cluster), (channel) => {
    return channel.admin("reportBackup", { cluster, report }, { deadlineMs });
  });
}

/** Deletes a cluster's records of a backup location, or all of them for "". */
export async function forgetBackup(
  access: BackupAccess,
  cluster: string,
  location: string,
): Promise<void> {
  await access.withChannel(memberOf(await access.look(), cluster), (channel) => {
    return channel.admin("forgetBackup", { cluster, location }, { deadlineMs });
  });
}

function memberOf(fleet: FleetStatus, cluster: string): string {
  const [member] = holdersIn(cluster, fleet);
  if (member !== undefined) return member.address;
  throw new MeridianError("REGION_UNAVAILABLE", `no member of ${cluster} is responding`);
}
