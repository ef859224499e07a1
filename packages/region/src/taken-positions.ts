import type { TakenPosition } from "@meridian/transport";
import type { Tree } from "@meridian/tree";
import type { IBookmark } from "@meridian/wire";
import { changesBetween, recentChanges } from "@meridian/zones";

/**
 * Time without a connection after which a region counts as unreachable. It is longer than a restart
 * takes.
 */
const awayMs = 3_000;
/** Time without a look, as while no zone has `acks`, after which reachability is judged anew. */
const unwatchedMs = 1_000;

/** A stream on which another region reports how much of this region's log it has persisted. */
export interface TellingStream {
  readonly connected: boolean;
  /** The latest bookmark with the other region's positions, or undefined until one arrives. */
  readonly report: IBookmark | undefined;
}

/** Tracks, on a region's leader, each other region's persisted position and reachability. */
export class TakenPositions {
  readonly #reachedAtMs = new Map<string, number>();
  readonly #known = new Map<string, Omit<TakenPosition, "cluster">>();
  #lookedAtMs = 0;

  /** The current positions, with index 0 for unreachable regions. */
  look(
    tree: Tree,
    streams: Iterable<readonly [string, TellingStream]>,
    nowMs: number,
  ): TakenPosition[] {
    if (nowMs - this.#lookedAtMs > unwatchedMs) this.#reachedAtMs.clear();
    this.#lookedAtMs = nowMs;
    const positions: TakenPosition[] = [];
    for (const [cluster, { connected, report }] of streams) {
      if (connected || !this.#reachedAtMs.has(cluster)) this.#reachedAtMs.set(cluster, nowMs);
      if (report !== undefined) this.#hear(tree, cluster, report);
      const isAway = nowMs - (this.#reachedAtMs.get(cluster) ?? nowMs) > awayMs;
      const {
        incarnation = 0,
        index = 0,
        zonesSeen = 0,
        ...tables
      } = this.#known.get(cluster) ?? {};
      // Index 0 means unreachable, so report 1 for a reachable region whose mirror is still empty.
      // Entry 1 bootstraps the cluster, so no write waits for it.
      positions.push({
        cluster,
        incarnation,
        index: isAway ? 0 : Math.max(1, index),
        zonesSeen,
        ...tables,
      });
    }
    return positions;
  }

  #hear(tree: Tree, region: string, report: IBookmark): void {
    const taken = report.seen.find(({ cluster }) => cluster === tree.cluster);
    if (taken === undefined) return;
    this.#known.set(region, {
      incarnation: taken.incarnation,
      index: taken.index,
      zonesSeen: report.zonesSeen,
      ...compared(tree, report),
    });
  }
}

/** Where the table of a report differs from this region's, if it does and that is known. */
function compared(
  tree: Tree,
  report: IBookmark,
): Pick<TakenPosition, "zonesCompared" | "differences"> {
  const zonesCompared = 1 + tree.zones().version;
  if (report.recentChanges === undefined || report.zonesSeen === zonesCompared) return {};
  const own = recentChanges(tree.holding.zones.placements);
  const differences = changesBetween(own, report.recentChanges, zonesCompared - report.zonesSeen);
  return differences === undefined ? {} : { zonesCompared, differences };
}
