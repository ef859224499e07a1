import { blankRecord, type SnapshotRecord } from "@meridian/tree";
import { mayHold, planChange, type ZoneTable } from "@meridian/zones";

/**
 * The paths that have a home in a region's backup, but are eventual in the global tier's table,
 * which records no handover of them.
 *
 * Suppose /z is eventual in the tier's backup, and regional in a later backup of eu-west. A home's
 * znodes have no stamps. Once eu-west gets the tier's table, it neither sends them to the other
 * regions nor drops them, so the regions would differ for good.
 */
export class UnmergedRanges {
  readonly #region: string;
  readonly #saved: ZoneTable;
  readonly #tier: ZoneTable;
  /** The nodes that either table requires. */
  readonly #implied: ReadonlySet<string>;
  readonly #isPossible: boolean;

  /** `saved` is the table with which `region` restarts, and `tier` the one that it will get. */
  constructor(
    region: string,
    [saved, tier]: readonly [ZoneTable, ZoneTable],
    regions: readonly string[],
  ) {
    this.#region = region;
    this.#saved = saved;
    this.#tier = tier;
    this.#implied = new Set([...saved.roots(regions), ...tier.roots(regions)]);
    this.#isPossible = planChange(saved, tier, regions).some(
      ({ before, after }) => before.cluster !== undefined && after.cluster === undefined,
    );
  }

  /** The roots of the ranges in which a snapshot has data that would outlast the restore. */
  rootsIn(records: Iterable<SnapshotRecord>): ReadonlySet<string> {
    const roots = new Set<string>();
    for (const record of this.#isPossible ? records : []) {
      if (record.kind !== "node") continue;
      const { path, data, stat } = record.change;
      if (stat.ephemeralOwner !== 0 || (data.byteLength === 0 && this.#implied.has(path))) continue;
      const root = this.#rootOf(path);
      if (root !== undefined) roots.add(root);
    }
    return roots;
  }

  /** Yields a snapshot's records with the ranges at `roots` empty. Zones inside them stay. */
  *without(
    roots: ReadonlySet<string>,
    records: Iterable<SnapshotRecord>,
  ): Generator<SnapshotRecord, undefined> {
    for (const record of records) {
      const path = record.kind === "node" && roots.size > 0 ? record.change.path : undefined;
      if (path === undefined || !roots.has(this.#rootOf(path) ?? "")) yield record;
      else if (this.#implied.has(path)) yield blankRecord(path);
    }
    return undefined;
  }

  #rootOf(path: string): string | undefined {
    const before = this.#saved.ownership(path);
    const after = this.#tier.ownership(path);
    if (before.cluster === undefined || after.cluster !== undefined) return undefined;
    // The tier's table makes a region purge what it may not hold, and empty what has changed hands.
    if (!mayHold(after, this.#region)) return undefined;
    const { roots, acquired = 0 } = this.#tier.placementAt(path) ?? {};
    if (roots !== undefined && acquired > this.#saved.placements.epoch) return undefined;
    return before.prefix.length > after.prefix.length ? before.prefix : after.prefix;
  }
}
