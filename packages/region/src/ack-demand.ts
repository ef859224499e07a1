import type { TakenPosition } from "@meridian/transport";
import { otherHolders, type Ownership, type Tree, type Zone } from "@meridian/tree";
import { overlap } from "@meridian/zones";

/**
 * The acknowledgements that one zone requires for one write, and the regions that keep the write.
 *
 * A region's position alone does not show that it keeps a write. Suppose A is cut off, and B takes
 * over its zone. When the link returns, B advances past A's writes and ignores them. C, which has
 * not heard of the takeover, still applies them, but later replaces them with B's data. A position
 * therefore counts only if it was reported under a zone table in which A is the home and no
 * takeover has begun. A takeover compares the copies only after the regions have the table that
 * announces it, so it sees every write that was counted.
 */
export class AckDemand {
  readonly prefix: string;
  /** Number of acknowledgements required. It falls if the zone comes to require fewer. */
  count: number;
  /** Whether to fail immediately if too few of `holders` are reachable. */
  readonly fails: boolean;
  /** The regions that can acknowledge the write. */
  readonly holders: readonly string[];
  readonly #path: string;
  /** Log index of the write. */
  readonly #index: number;
  readonly #isEventual: boolean;
  /** The holders under each table that lets them keep the write, by the table's `zonesSeen`. */
  readonly #holdersUnder = new Map<number, readonly string[]>();
  /** The regions that keep the write, each with the local index from which that is certain. */
  readonly #keepers = new Map<string, number>();
  /** The table that was last reviewed. */
  #zonesSeen = 0;
  /** The zone's home, once it is no longer this region. */
  #movedTo: string | undefined;
  /** Why the write cannot be acknowledged, whatever the other regions report. */
  #loss: string | undefined;

  /** The zone of `path` must require acknowledgements. */
  constructor(tree: Tree, path: string, index: number) {
    const ownership = tree.ownership(path);
    const { prefix, acks = 0, acksShort } = ownership.zone;
    this.prefix = prefix;
    this.holders = holdersOf(tree, ownership);
    this.count = acks === "all" ? this.holders.length : acks;
    this.fails = acksShort === "fail";
    this.#path = path;
    this.#index = index;
    this.#isEventual = ownership.cluster === undefined;
  }

  /** Takes in the current zone table and the positions that the other regions have reported. */
  update(tree: Tree, taken: ReadonlyMap<string, TakenPosition>): void {
    const zonesSeen = 1 + tree.zones().version;
    if (zonesSeen !== this.#zonesSeen) this.#review(tree, zonesSeen);
    if (this.#isEventual && tree.excludes(tree.cluster, this.#index)) {
      this.#loss = `${tree.cluster} was given up, and takes the values of another region`;
    }
    for (const [region, position] of taken) {
      if (position.incarnation !== tree.incarnation || position.index < this.#index) continue;
      const holders =
        this.#holdersUnder.get(position.zonesSeen ?? zonesSeen) ?? this.#holdersAlike(position);
      if (holders?.includes(region) !== true || this.#keepers.has(region)) continue;
      // A lagging member may have yet to apply the return that discards an eventual write.
      this.#keepers.set(region, this.#isEventual ? position.index : 0);
    }
  }

  /** Number of other regions that are known to keep the write. */
  kept({ appliedIndex }: Tree): number {
    if (this.#loss !== undefined) return 0;
    return [...this.#keepers.values()].filter((index) => index <= appliedIndex).length;
  }

  /** Whether an acknowledgement counts as soon as this member has applied more of its log. */
  isBehind({ appliedIndex }: Tree): boolean {
    return this.#isEventual && [...this.#keepers.values()].some((index) => index > appliedIndex);
  }

  /** Why the required acknowledgements can no longer arrive; undefined while they can. */
  despair(taken: ReadonlyMap<string, TakenPosition>): string | undefined {
    if (this.#loss !== undefined || this.#movedTo === undefined) return this.#loss;
    const lastSeen = Math.max(-1, ...this.#holdersUnder.keys());
    const pending = this.holders.filter((region) => {
      return !this.#keepers.has(region) && (taken.get(region)?.zonesSeen ?? 0) <= lastSeen;
    });
    const isPossible = this.#keepers.size + pending.length >= this.count;
    return isPossible ? undefined : `the zone has moved to ${this.#movedTo}`;
  }

  /** The holders, if the table of a report differs from a known one only in other zones. */
  #holdersAlike({
    zonesCompared = 0,
    differences = [],
  }: TakenPosition): readonly string[] | undefined {
    const isAlike = !differences.some((prefix) => overlap(prefix, this.prefix));
    return isAlike ? this.#holdersUnder.get(zonesCompared) : undefined;
  }

  #review(tree: Tree, zonesSeen: number): void {
    this.#zonesSeen = zonesSeen;
    const ownership = tree.ownership(this.#path);
    const { cluster: home = tree.cluster, zone } = ownership;
    // A retry may be answered from the cache after the zone has left and come back.
    const since = zone.moved?.since ?? 0;
    if (home !== tree.cluster || (this.#index <= since && since < tree.appliedIndex)) {
      this.#onMoved(tree, home, zone);
    } else if (zone.moving?.isLost !== true) {
      const holders = holdersOf(tree, ownership);
      this.#holdersUnder.set(zonesSeen, holders);
      this.count = Math.min(this.count, zone.acks === "all" ? holders.length : (zone.acks ?? 0));
    }
  }

  /** The record of a move tells how much of this region's log the new home has. */
  #onMoved({ cluster, incarnation }: Tree, home: string, { moved }: Zone): void {
    this.#movedTo = home;
    if (moved?.from !== cluster || moved.incarnation !== incarnation) {
      this.#loss = `the zone has since moved to ${home}`;
    } else if (this.#index > moved.index) {
      this.#loss = `${home} has taken over the zone, and may not have the write`;
    } else {
      this.#keepers.set(home, 0);
    }
  }
}

function holdersOf({ cluster, regions }: Tree, { zone, residency }: Ownership): readonly string[] {
  return otherHolders({ ...zone, residency }, cluster, regions);
}
