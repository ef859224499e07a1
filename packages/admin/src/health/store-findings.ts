import {
  alarmText,
  PlatformReports,
  type StoreAlarmKind,
  type StoreHealth,
} from "@meridian/control/health";
import type { FleetStatus } from "../fleet-status.ts";
import { holderRoles } from "./backup-health.ts";
import { fault, type Finding, notice } from "./finding.ts";

/** The health of each store, by name; undefined if no node has reported on stores. */
export function platformStores({ nodes }: FleetStatus): readonly StoreHealth[] | undefined {
  const holders = nodes.filter(({ role }) => holderRoles.includes(role));
  const answers = holders.map(({ node, status }) => {
    return { node, isSilent: status === undefined, reports: status?.stores };
  });
  return new PlatformReports(answers).all();
}

/** A finding for each alarm of a store. Backups have their own, which stores of one cause share. */
export function storeFindings(stores: readonly StoreHealth[]): readonly Finding[] {
  return stores.flatMap(({ name, alarms }) =>
    alarms
      .filter(({ kind }) => kind !== "backup")
      .map((alarm) => (alarm.level === "bad" ? fault : notice)("store", name, alarmText(alarm))),
  );
}

/** Notices of stores that admit every client despite TLS, and of roots that stay open. */
export function openStores(
  { nodes }: FleetStatus,
  stores: readonly StoreHealth[],
): readonly Finding[] {
  const roots = new Set(nodes.flatMap(({ status }) => status?.stores?.unclosedRoots ?? []));
  const ofRoots = [...roots].toSorted().map((root) => {
    const cause = `etcd's authentication guards only the doors of ${root}, not Meridian's own port`;
    return notice("open", root, `${cause}: run \`etcdctl auth enable\` there again to close it`);
  });
  const open = stores.flatMap(({ name, isOpen }) => (isOpen ? name : []));
  if (open.length === 0) return ofRoots;
  const names = open.join(", ");
  const cause = open.length === 1 ? `store ${names} is open` : `the stores ${names} are open`;
  const remedy = "`meridian store set NAME --allow` admits only some";
  return [notice("open", names, `${cause} to every team's clients: ${remedy}`), ...ofRoots];
}

/** The texts of the nodes' alarms that an alarm of a store repeats. */
export function repeatedAlarms(
  { nodes }: FleetStatus,
  stores: readonly StoreHealth[],
): ReadonlySet<string> {
  const has = (name: string, wanted: StoreAlarmKind): boolean =>
    stores.some((it) => it.name === name && it.alarms.some(({ kind }) => kind === wanted));
  const texts = nodes.flatMap(({ status }) => {
    const reports = status?.stores?.stores ?? [];
    const repeated = (status?.alarms ?? []).filter(({ kind, store }) => {
      if (kind === "door-failing")
        return reports.some(({ name, door }) => door?.state === "down" && has(name, "door-down"));
      if (kind === "revisions-dropped")
        return reports.some(
          ({ name, data }) => data?.hasDroppedRevisions && has(name, "uncompacted"),
        );
      return kind === "store-limited" && (has(store, "throttled") || has(store, "full"));
    });
    return repeated.map(({ text }) => text);
  });
  return new Set(texts);
}
