import { mayHold, overlap, planChange, type ZoneTable } from "@meridian/zones";

/**
 * Records when a residency has excluded regions from a zone that this cluster writes.
 *
 * From then on, the cluster withholds all of that zone's writes from them, earlier ones too.
 * Suppose the cluster also stores the zone table, and apac has been cut off since before such a
 * write. apac would pass over the write while it still has the old table. Its watchers would take
 * that position elsewhere, and miss the event. So apac needs a snapshot, which has the new table.
 */
export class Exclusions {
  /** By region, the index up to which it must have followed this cluster. */
  readonly #due = new Map<string, number>();
  /** The same for any region, because of the tables before the last `reset`. */
  #unknownUntil = 0;
  /** When each closed range of the table in force was closed. It has had no writes since. */
  #closedAt: ReadonlyMap<string, number> = new Map();

  /** Forgets the tables up to the one that `cluster` has applied at `index`. */
  reset(index: number, zones: ZoneTable, cluster: string): void {
    this.#due.clear();
    this.#closedAt = new Map();
    this.#unknownUntil = zones.placements.returns?.[cluster] === undefined ? 0 : index;
  }

  /** Records the regions that a new table excludes at `index`. */
  note(
    index: number,
    [before, after]: readonly [ZoneTable, ZoneTable],
    { cluster, regions }: { readonly cluster: string; readonly regions: readonly string[] },
  ): void {
    const closed = [...this.#closedAt];
    const { closed: still } = after.placements;
    this.#closedAt = new Map(
      still.map((it) => [it.prefix, this.#closedAt.get(it.prefix) ?? index]),
    );
    if (!after.isRestricted) return;
    for (const range of planChange(before, after, regions)) {
      if (!range.writers.includes(cluster)) continue;
      const [, lastIndex = index - 1] = closed.find(([it]) => overlap(it, range.path)) ?? [];
      for (const region of range.losing.filter((it) => !mayHold(range.after, it)))
        this.#due.set(region, Math.max(this.#due.get(region) ?? 0, lastIndex));
    }
  }

  /** Whether a region that has followed up to `index` may lack writes that it will not be sent. */
  concerns(region: string, index: number): boolean {
    return index < Math.max(this.#due.get(region) ?? 0, this.#unknownUntil);
  }
}
