import { covers, mayHold, overlap, regionTemplate, ZoneTable } from "@meridian/zones";
import type { Transaction } from "../change.ts";

/** A zone change that allows more regions to hold the zone. */
interface Admission {
  readonly index: number;
  /** Regions that were allowed to hold the zone before the change. */
  readonly before: readonly string[];
  /** Regions that may hold the zone now; undefined means all. */
  readonly now: readonly string[] | undefined;
  /** Whether the table has an epoch, so that clusters ask for the zone themselves. */
  readonly isPlaced: boolean;
  /** Whether the change concerns a path, and a region could not hold it before. */
  readonly wasBarred: (path: string, region: string) => boolean;
}

const admissionsMax = 1_000;

/**
 * Records when regions became allowed to hold more data. Such a region is missing the data that was
 * withheld from it, so it needs a new snapshot, regardless of its position.
 */
export class Admissions {
  #all: readonly Admission[] = [];
  /**
   * Last index at which a zone's edge policy was widened, or limited to some of its nodes; 0 if
   * never.
   */
  #copiedAnewAt = 0;
  /** Last index at which a zone's edge policy became `none`; 0 if never. */
  #droppedAt = 0;

  /** The index of the last table that has admitted a region; 0 if none has. */
  get lastIndex(): number {
    return this.#all.at(-1)?.index ?? 0;
  }

  /** Records which regions a new zone table admits at `index`. */
  note(index: number, before: ZoneTable, after: ZoneTable): void {
    const prefixes = new Set([...before.zones, ...after.zones].map(({ prefix }) => prefix));
    if (before.sparesEdges || after.sparesEdges) this.#noteEdges(index, before, after, prefixes);
    if (!before.isRestricted) return;
    const made: Admission[] = [];
    for (const prefix of prefixes) {
      const old = before.ownership(prefix).zone.residency;
      const now = after.ownership(prefix).zone.residency;
      if (old === undefined || now?.every((region) => old.includes(region)) === true) continue;
      const isPlaced = after.placements.epoch > 0;
      made.push({ index, before: old, now, isPlaced, wasBarred: barredIn(before, prefix) });
    }
    this.#all = [...this.#all, ...made].slice(-admissionsMax);
  }

  /**
   * Whether a region that has followed up to `index` is missing data that it is now allowed to
   * hold.
   */
  lacks(region: string, index: number, fetches: boolean): boolean {
    return this.#all.some((one) => {
      if (fetches && one.isPlaced) return false;
      if (one.index <= index || one.before.includes(region)) return false;
      return one.now === undefined || one.now.includes(region) || one.now.includes(regionTemplate);
    });
  }

  /**
   * Leaves out the eventual writes at a local index that a region could not hold then. It copies
   * their range instead. Replayed, they would revive nodes whose tombstones are gone.
   */
  lessWithheld(region: string, index: number, transaction: Transaction): Transaction {
    const later = this.#all.filter((one) => one.isPlaced && one.index > index);
    const changes = transaction.changes.filter(({ path, stamp }) => {
      return stamp === undefined || !later.some((one) => one.wasBarred(path, region));
    });
    return changes.length === transaction.changes.length
      ? transaction
      : { ...transaction, changes };
  }

  /** Whether an edge that has followed up to an index needs a new snapshot; see `Tree`. */
  lacksAtEdge(index: number, drops: boolean): boolean {
    return this.#copiedAnewAt > index || (!drops && this.#droppedAt > index);
  }

  #noteEdges(
    index: number,
    before: ZoneTable,
    after: ZoneTable,
    prefixes: ReadonlySet<string>,
  ): void {
    for (const prefix of prefixes) {
      const old = before.ownership(prefix).zone.edge;
      const now = after.ownership(prefix).zone.edge;
      if (old === now) continue;
      if (now === "none") this.#droppedAt = index;
      else this.#copiedAnewAt = index;
    }
  }
}

/** Keeps only the zones that concern a prefix, since many admissions may be remembered. */
function barredIn({ zones }: ZoneTable, prefix: string): Admission["wasBarred"] {
  const table = new ZoneTable(zones.filter((zone) => overlap(zone.prefix, prefix)));
  return (path, region) => covers(prefix, path) && !mayHold(table.ownership(path), region);
}
