import { fenceOf, type Moving, type Zone, type ZoneEntry, type ZoneTable } from "@meridian/zones";

/**
 * Returns a caller's policies with the servers' records of moves. A saved table has stale records,
 * which would misplace revisions or pass for the end of a move; a table from a file has none.
 */
export function withPresentMoves(
  entries: readonly ZoneEntry[],
  [old, now]: readonly [ZoneTable, ZoneTable],
): readonly ZoneEntry[] {
  return entries.map((entry) => {
    const before = old.ownership(entry.prefix);
    const after = now.ownership(entry.prefix);
    const own = before.zone.prefix === entry.prefix ? before.zone : undefined;
    if (own !== undefined && before.cluster === after.cluster)
      return staying(entry, own, after.zone);
    const { moving: _, moved: __, ...policy } = entry;
    return {
      ...policy,
      fence: fenceOf(entry) || entry.fence,
      copiedBy: entry.copiedBy && before.zone.copiedBy,
      stores: own?.stores,
    } as ZoneEntry;
  });
}

/** The entry of a zone that keeps its owner. A caller may raise `fence`, as a restore does. */
function staying(entry: ZoneEntry, present: Zone, { replicate }: Zone): ZoneEntry {
  const { home, moved, copiedBy, stores } = present;
  const moving = presentMoving(entry, present);
  const fence =
    present.fence === undefined ? entry.fence : Math.max(present.fence, entry.fence ?? 0);
  // Records need a named home, and that changes the default of `replicate`.
  const named = (moved ?? copiedBy ?? moving) && entry.home !== home && { home, replicate };
  return { ...entry, ...named, moving, moved, fence, copiedBy, stores } as ZoneEntry;
}

/** The servers' move of a zone. A caller that edits a new zone makes it outlast a rollback. */
function presentMoving(entry: ZoneEntry, { moving }: Zone): Moving | undefined {
  if (moving === undefined) return undefined;
  return entry.moving?.id === moving.id && entry.moving.isNew === false
    ? { ...moving, isNew: false }
    : moving;
}
