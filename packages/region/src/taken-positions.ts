import type { TakenPosition } from "@meridian/transport";
import { type Position, type Tree, zonesPath } from "@meridian/tree";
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

/** The member that hears the reports. */
export interface HearingMember {
  readonly tree: Tree;
  /** The index up to which a mirror with this cursor is complete. */
  reach(cursor: Position): number;
}

/** Tracks, on a region's leader, each other region's persisted position and reachability. */
export class TakenPositions {
  readonly #reachedAtMs = new Map<string, number>();
  readonly #known = new Map<string, Omit<TakenPosition, "cluster">>();
  /** Each region's oldest report whose zone table is not known yet. */
  readonly #undated = new Map<string, IBookmark>();
  #lookedAtMs = 0;

  /** The current positions, with index 0 for unreachable regions. */
  look(
    member: HearingMember,
    streams: Iterable<readonly [string, TellingStream]>,
    nowMs: number,
  ): TakenPosition[] {
    if (nowMs - this.#lookedAtMs > unwatchedMs) this.#reachedAtMs.clear();
    this.#lookedAtMs = nowMs;
    const positions: TakenPosition[] = [];
    for (const [cluster, { connected, report }] of streams) {
      if (connected || !this.#reachedAtMs.has(cluster)) this.#reachedAtMs.set(cluster, nowMs);
      for (const each of [this.#undated.get(cluster), report]) {
        if (each !== undefined && !this.#hear(member, cluster, each)) break;
      }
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

  /** Records a report. Returns false if it has to wait until its zone table is known. */
  #hear(member: HearingMember, region: string, report: IBookmark): boolean {
    const zonesSeen = report.zonesSeen || zonesSeenIn(member, report);
    if (zonesSeen === "ahead") {
      this.#undated.set(region, report);
      return false;
    }
    this.#undated.delete(region);
    const taken = report.seen.find(({ cluster }) => cluster === member.tree.cluster);
    if (taken === undefined || zonesSeen === "behind") return true;
    this.#known.set(region, {
      incarnation: taken.incarnation,
      index: taken.index,
      zonesSeen,
      ...compared(member.tree, report),
    });
    return true;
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

/**
 * Finds the zone table of a region that runs an earlier release, which does not name it. The table
 * is this member's own if the region's position in the log that stores it lies between the table's
 * last change and this member's position.
 */
function zonesSeenIn(
  member: HearingMember,
  { position, seen }: IBookmark,
): number | "ahead" | "behind" {
  const { tree } = member;
  const { cluster: keeper = "" } = tree.ownership(zonesPath);
  const theirs = [position, ...seen].find((each) => each?.cluster === keeper);
  const isKeeper = keeper === tree.cluster;
  const ours = tree.cursors().get(keeper);
  const incarnation = isKeeper ? tree.incarnation : ours?.incarnation;
  if (theirs === undefined || theirs.incarnation !== incarnation) return "behind";
  const reached = ours === undefined || isKeeper ? tree.appliedIndex : member.reach(ours);
  if (theirs.index > reached) return "ahead";
  const { mzxid = 0, version = 0 } = tree.stat(zonesPath) ?? {};
  return theirs.index < mzxid ? "behind" : 1 + version;
}
