import { isWithin, planChange, type ZoneTable } from "@meridian/zones";
import { requestKeptMs, type RequestTable } from "./request-table.ts";

/** A cluster that a zone has recently left, and that may have applied writes with request ids. */
export interface FormerHome {
  readonly prefix: string;
  /** The cluster, or "" for the history of this one before a restore. */
  readonly cluster: string;
  /** Whether the zone was taken over, so that the cluster cannot be asked. */
  readonly isLost: boolean;
  /** Time from which no write that this cluster has from there may be repeated any more. */
  readonly untilMs: number;
}

/**
 * The recent homes of moved zones. No command depends on them and the digest omits them, since
 * earlier releases do not keep them.
 */
export class FormerHomes {
  all: readonly FormerHome[] = [];
  /** When changes last arrived from each cluster. A restart forgets it, which is safe. */
  readonly heardMs: Map<string, number> = new Map();

  /** The former homes that may have applied a write to the paths that can still be repeated. */
  at(paths: readonly string[], nowMs: number): readonly FormerHome[] {
    return this.all.filter(({ prefix, untilMs }) => {
      return nowMs < untilMs && paths.some((path) => isWithin(path, prefix));
    });
  }
}

/** Stands for a backup that ends at `endMs`: it has the effects of writes, but not their ids. */
export function lostHistory(endMs: number): FormerHome {
  return { prefix: "/", cluster: "", isLost: true, untilMs: endMs + requestKeptMs };
}

/** A cluster whose zone table has just changed. */
export interface RememberingState {
  readonly cluster: string;
  readonly zones: ZoneTable;
  readonly regions: readonly string[];
  readonly requests: RequestTable;
  readonly formerHomes: FormerHomes;
}

/**
 * Records the homes that zones have left. Every cluster does, because a zone may come to it next.
 * A lost home also withholds the results of the writes that the takeover has discarded.
 */
export function noteFormerHomes(state: RememberingState, before: ZoneTable, timeMs: number): void {
  const { formerHomes, zones } = state;
  const homes = formerHomes.all.filter(({ untilMs }) => timeMs < untilMs);
  for (const zone of zones.zones) {
    const { prefix, moved } = zone;
    const old = before.ownership(prefix);
    if (moved === undefined || (old.cluster === zone.home && old.zone.moved?.id === moved.id)) {
      continue;
    }
    // A snapshot of the table may have skipped a move.
    for (const cluster of new Set([moved.from, old.cluster ?? moved.from])) {
      const isLost = moved.isLost === true && cluster === moved.from;
      const isHeir = isLost && zone.home === state.cluster;
      const lastMs = (isHeir ? formerHomes.heardMs.get(cluster) : undefined) ?? timeMs;
      homes.push({ prefix, cluster, isLost, untilMs: lastMs + requestKeptMs });
    }
    if (moved.isLost !== true || moved.from !== state.cluster) continue;
    state.requests.withhold(
      (path, index) => index > moved.index && zones.ownership(path).zone === zone,
      `${zone.home} has taken over the zone, and may not have the write`,
    );
  }
  formerHomes.all = [
    ...homes,
    ...homesOfEmptied(before, zones, timeMs + requestKeptMs),
    ...formerWriters(state, before, timeMs + requestKeptMs),
  ];
}

/** The former owners of the used ranges that a table hands over empty. */
function homesOfEmptied(before: ZoneTable, now: ZoneTable, untilMs: number): readonly FormerHome[] {
  return now.placements.ranges.flatMap(({ prefix, acquired = 0, roots = [] }) => {
    if (acquired <= before.placements.epoch || roots.length === 0) return [];
    const { cluster } = before.ownership(prefix);
    return cluster === undefined ? [] : { prefix, cluster, isLost: false, untilMs };
  });
}

/** The regions of eventual ranges whose callers may come to this cluster from now on. */
function formerWriters(
  { cluster: own, zones, regions }: RememberingState,
  old: ZoneTable,
  untilMs: number,
): readonly FormerHome[] {
  return planChange(old, zones, regions).flatMap(({ path: prefix, before, writers, releasing }) => {
    if (before.cluster !== undefined) return [];
    const formers = writers.includes(own) ? releasing : writers;
    return formers.map((cluster) => ({ prefix, cluster, isLost: false, untilMs }));
  });
}
