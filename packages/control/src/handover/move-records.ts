import {
  type ChangedRange,
  fenceOf,
  type Moving,
  type Zone,
  type ZoneEntry,
  type ZoneTable,
} from "@meridian/zones";

/**
 * Returns a caller's policies with the servers' records of moves. A saved table has stale records,
 * which would misplace revisions or pass for the end of a move; a table from a file has none.
 * Only clients of earlier releases carry out moves themselves, and may record those.
 */
export function withPresentMoves(
  entries: readonly ZoneEntry[],
  ranges: readonly ChangedRange[],
  [old, now]: readonly [ZoneTable, ZoneTable],
): readonly ZoneEntry[] {
  return entries.map((entry) => {
    const before = old.ownership(entry.prefix);
    const after = now.ownership(entry.prefix);
    const own = before.zone.prefix === entry.prefix ? before.zone : undefined;
    if (own !== undefined && before.cluster === after.cluster)
      return staying(entry, own, after.zone);
    const moves = ranges.filter((it) => it.isMove && it.after.zone.prefix === entry.prefix);
    const isEnd = moves.length > 0 && moves.every((it) => endsClientMove(it, old));
    return {
      ...entry,
      moving: clientMoving(entry),
      ...(!isEnd && { moved: undefined, fence: fenceOf(entry) || entry.fence }),
      copiedBy: entry.copiedBy && before.zone.copiedBy,
      stores: own?.stores,
    } as ZoneEntry;
  });
}

/** The entry of a zone that keeps its owner. A caller may raise `fence`, as a restore does. */
function staying(entry: ZoneEntry, present: Zone, { replicate }: Zone): ZoneEntry {
  const { home, moved, copiedBy, stores } = present;
  const driven = drivenMoving(entry, present);
  const fence =
    present.fence === undefined ? entry.fence : Math.max(present.fence, entry.fence ?? 0);
  // Records need a named home, and that changes the default of `replicate`.
  const named = (moved ?? copiedBy ?? driven) && entry.home !== home && { home, replicate };
  const moving = driven ?? clientMoving(entry);
  return { ...entry, ...named, moving, moved, fence, copiedBy, stores } as ZoneEntry;
}

/** The servers' move of a zone. A caller that edits a new zone makes it outlast a rollback. */
function drivenMoving(entry: ZoneEntry, { moving }: Zone): Moving | undefined {
  if (moving?.isDriven !== true) return undefined;
  return entry.moving?.id === moving.id && entry.moving.isNew === false
    ? { ...moving, isNew: false }
    : moving;
}

function clientMoving({ moving }: ZoneEntry): Moving | undefined {
  return moving?.isDriven ? undefined : moving;
}

/** Whether a client has carried out the move that a step ends. Its records have no id. */
function endsClientMove(range: ChangedRange, old: ZoneTable): boolean {
  const { moved, home } = range.after.zone;
  if (moved?.id !== undefined || moved?.revision !== undefined) return false;
  return moved?.isLost ? !hasLeft(range, old) : clientMoving(range.before.zone)?.to === home;
}

/** Whether a range has left its supposed new home since the arrival that its entry records. */
function hasLeft({ path, before, after: { zone } }: ChangedRange, old: ZoneTable): boolean {
  const { from: cluster, index = 0 } = before.zone.moved ?? {};
  const releases = [{ cluster, index }, ...(old.placementAt(path)?.released ?? [])];
  return releases.some((it) => it.cluster === zone.home && it.index > (zone.moved?.since ?? 0));
}
