import type { Moment } from "../archive/reader.ts";
import { type Backup, type Choice, chooseBackup, mirrorLagMs } from "./choice.ts";
import { forkAt, momentsOf, spanAt } from "./moments.ts";
import { zonesOf } from "./zones.ts";

/** The best state that the backups have of a zone that one cluster writes. */
export interface ZoneState extends Backup {
  readonly path: string;
  readonly cluster: string;
  readonly atMs: number;
}

/** What a cluster that starts empty gets from its own location, and what it would miss. */
export interface Start {
  /** Undefined if the location has no backup from which the cluster can start. */
  readonly choice: Choice | undefined;
  /** The cluster's zones of which another backup has a later state, the latest first. */
  readonly later: readonly ZoneState[];
  /** Those of them that are in another location, and further ahead than a healthy mirror's. */
  readonly missed: readonly ZoneState[];
}

/** For each zone with one home, the state at or before a moment for which a backup can vouch. */
export function zoneStates(
  backups: readonly Backup[],
  timeMs: number = Infinity,
): readonly ZoneState[] {
  return zonesOf(backups, timeMs).flatMap(({ path }) => {
    const { spans, forks } = momentsOf(backups, { path });
    const dated = spans.filter((it) => it.isDated && it.backup.manifest.lost === undefined);
    const span = forkAt(forks, timeMs) ? undefined : spanAt(dated, timeMs);
    if (span === undefined || span.isEventual || span.home === "") return [];
    if (span.leftMs !== undefined && span.leftMs <= timeMs) return [];
    return { ...span.backup, path, cluster: span.home, atMs: Math.min(span.untilMs, timeMs) };
  });
}

/**
 * Chooses the backup from which a cluster starts, and compares it with the `states` of all
 * locations. Only the cluster's `own` backups can be chosen: another region's may hold zones that
 * must stay there, and may still grow, while all members have to choose alike.
 * @throws {OperatorError} INCOMPLETE if the own backups have two histories of the moment.
 */
export async function startOf(
  cluster: string,
  own: readonly Backup[],
  states: readonly ZoneState[],
  asked: Moment = Infinity,
): Promise<Start> {
  const ofAll = own.filter(({ manifest }) => manifest.path === "/");
  const choice = await chooseBackup(ofAll, { cluster }, asked);
  // A position names its state exactly.
  if (choice !== undefined && typeof asked === "string") return { choice, later: [], missed: [] };
  const { atMs = -Infinity, manifest } = choice ?? {};
  const later = states
    .filter((it) => it.cluster === cluster && it.manifest !== manifest && it.atMs > atMs)
    .sort((a, b) => b.atMs - a.atMs);
  const isElsewhere = ({ store }: Backup): boolean => !own.some((it) => it.store === store);
  const missed = later.filter((it) => isElsewhere(it) && it.atMs > atMs + mirrorLagMs);
  return { choice, later, missed };
}

/** Says what a start would miss. `states` is not empty, and `location` is the cluster's own. */
export function missedInWords(
  states: readonly ZoneState[],
  choice: Choice | undefined,
  location: string,
): string {
  const [first, ...others] = states;
  if (first === undefined) return "";
  const { cluster, path, manifest, store, atMs } = first;
  const timeText = (timeMs: number): string => new Date(timeMs).toISOString();
  const own = choice ? `${cluster} only as of ${timeText(choice.atMs)}` : `no backup of ${cluster}`;
  const zones = others.length === 0 ? path : `${path} (and ${others.length} more)`;
  const best = `${manifest.id} in ${store.location} has ${zones} as of ${timeText(atMs)}`;
  return `${location} has ${own}, but ${best}`;
}
