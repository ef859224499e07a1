import type { Clock } from "@meridian/serving";
import { globalCluster, isUncovered, type ZoneTable } from "@meridian/tree";
import type { IBookmark, ITransaction } from "@meridian/wire";
import type { Replica } from "../replica.ts";
import { tableAgeMs } from "./subtree-ages.ts";

/**
 * Detects the writes on one stream that may have overtaken their zone table.
 *
 * Suppose a zone has moved from A to B, and this region lacks the new table. Its tree would ignore
 * B's writes in that zone, and still advance its position in B. A watcher that takes this position
 * to another region would skip them there too. So B's stream waits for the table.
 *
 * The writes of a lost home after a takeover look the same, but no table will make them valid. The
 * wait therefore also ends once this region's table proves to be at least as new as the writer's.
 *
 * If the zone has also returned to A, nothing in A's writes shows that, and A's position would pass
 * over those of B. So A names a table that its stream waits for. It does the same when a new
 * residency makes it withhold writes.
 */
export class EarlyWrites {
  readonly #origin: string;
  readonly #replica: Replica;
  readonly #clock: Clock;
  /** The origin's latest index on this stream, including frames that are still queued. */
  #heardIndex = 0;
  /** Up to this index, the origin wrote under no newer table than this region's. */
  #clearedIndex = 0;
  /** The epoch that the stream needs, and the last that it passed because no such table exists. */
  #neededEpoch = 0;
  #clearedEpoch = 0;
  /** When the present wait began, and how far the origin had come by then. */
  #wait: { readonly sinceMs: number; readonly index: number; readonly epoch: number } | undefined;
  /** The table under which none of the queued transactions is in doubt. */
  #plainUnder: ZoneTable | undefined;

  constructor(origin: string, replica: Replica, clock: Clock) {
    this.#origin = origin;
    this.#replica = replica;
    this.#clock = clock;
  }

  /** Starts over for a new stream, whose indexes may be those of another incarnation. */
  reset(): void {
    this.#heardIndex = 0;
    this.#clearedIndex = 0;
    this.#neededEpoch = 0;
    this.#clearedEpoch = 0;
    this.#wait = undefined;
  }

  /** Takes note of a bookmark on its arrival. */
  onHeard({ position, zonesSeen, neededEpoch }: IBookmark): void {
    if (position !== undefined) this.#neededEpoch = neededEpoch;
    this.#heardIndex = position?.index ?? this.#heardIndex;
    if (zonesSeen > 0 && zonesSeen <= 1 + this.#replica.tree.zones().version) {
      this.#clearedIndex = this.#heardIndex;
    }
  }

  get isWaiting(): boolean {
    return this.#wait !== undefined;
  }

  /** Returns the first of a frame's transactions that may have to wait. */
  onFrame(transactions: readonly ITransaction[], isQueueEmpty: boolean): ITransaction | undefined {
    const { zones } = this.#replica.tree.holding;
    const early = transactions.find((it) => this.#isInDoubt(it));
    const isPlain = early === undefined && (isQueueEmpty || this.#plainUnder === zones);
    this.#plainUnder = isPlain ? zones : undefined;
    return early;
  }

  /** Whether the stream's next transactions must wait. */
  mustWait(transactions: readonly ITransaction[] = []): boolean {
    const { zones } = this.#replica.tree.holding;
    const isPlain = this.#plainUnder === zones;
    const early = isPlain ? undefined : transactions.findLast((it) => this.#isInDoubt(it));
    const epoch = this.#neededEpoch;
    if (early !== undefined || epoch > Math.max(zones.placements.epoch, this.#clearedEpoch)) {
      const index = Math.max(early?.index ?? 0, this.#heardIndex);
      this.#wait ??= { sinceMs: this.#clock.nowMs(), index, epoch };
      if (!this.#hasTableOf(this.#wait.sinceMs)) return true;
      this.#clearedIndex = this.#wait.index;
      this.#clearedEpoch = this.#wait.epoch;
    }
    this.#wait = undefined;
    return false;
  }

  /** Whether the tree would ignore a change that a newer table may make valid. */
  #isInDoubt({ incarnation, index, changes }: ITransaction): boolean {
    const origin = this.#origin;
    if (index <= this.#clearedIndex || origin === globalCluster) return false;
    return changes.some(({ path, stamp, stat }) => {
      const { zones } = this.#replica.tree.holding;
      const ownership = zones.ownership(path);
      // Only the writes of eventual zones have stamps.
      const isExpected =
        ownership.cluster === undefined
          ? stamp !== undefined || stat?.mzxid === 0
          : ownership.cluster === origin && stamp === undefined;
      if (isExpected || isUncovered(ownership)) return false;
      if (zones.isReleased(path, origin, { incarnation, index })) return false;
      const { moved } = ownership.zone;
      // The writes from before a move reach this region with the copy of the new home.
      return moved?.from !== origin || moved.incarnation !== incarnation || index > moved.index;
    });
  }

  /** Whether this region has every table that the origin can have had at a local time. */
  #hasTableOf(atMs: number): boolean {
    const nowMs = this.#clock.nowMs();
    const ageMs = tableAgeMs(this.#replica, this.#origin, nowMs);
    return ageMs === undefined || nowMs - ageMs > atMs;
  }
}
