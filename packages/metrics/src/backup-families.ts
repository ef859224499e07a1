import { backupStates } from "@meridian/serving";
import type { Encodable, IStatusResponse } from "@meridian/wire";
import type { Family } from "./family.ts";

/** The metrics of a cluster's continuous backups. They need no running agent. */
export function backupFamilies(status: Encodable<IStatusResponse>): readonly Family[] {
  const { backups, role = "" } = status;
  const { reports = [], zones = [] } = backups ?? {};
  const takesReports = !["edge", "witness"].includes(role);
  return [
    {
      name: "meridian_backups",
      help: "Continuous backups that have reported to this member's cluster.",
      type: "gauge",
      samples: takesReports ? [{ value: reports.length }] : [],
    },
    {
      name: "meridian_backup_zones",
      help: "Zones of this member's cluster, by the state of their backup. Absent without backups.",
      type: "gauge",
      samples: (backups === undefined ? [] : backupStates).map((state) => {
        return { labels: { state }, value: zones.filter((it) => it.state === state).length };
      }),
    },
    {
      name: "meridian_backup_restorable_timestamp_seconds",
      help:
        "Last moment to which a zone of this member's cluster can be restored, or 0 if none is " +
        "known. `store` is empty unless the zone is a store. Absent without backups.",
      type: "gauge",
      samples: zones.map(({ prefix: zone = "", store = "", untilMs = 0 }) => {
        return { labels: { zone, store }, value: untilMs / 1000 };
      }),
    },
  ];
}
