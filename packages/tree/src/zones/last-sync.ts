/** The point up to which the other regions have the writes of a region that was away too long. */
export interface LastSync {
  /** Index in the log of the region that was away. */
  readonly index: number;
  /** Wall-clock time, in milliseconds since the Unix epoch. */
  readonly timeMs: number;
}

/** What a znode in an eventual zone tells about its creation. */
interface Lineage {
  readonly czxid: number;
  readonly ctimeMs: number;
  readonly version: number;
  readonly stamp: { readonly region: string } | undefined;
  readonly vector: ReadonlyMap<string, number> | undefined;
}

/**
 * Whether a region has created a znode after its last sync. No other region has seen that znode,
 * so none can have deleted it.
 *
 * A znode does not name its creator. Its `czxid` is an index in the creator's log, which the
 * creator's entry in its vector has reached. Suppose apac was synced up to 50, and has a znode with
 * the `czxid` 60. With the vector { apac: 70, eu: 40 }, only apac can have created it. With
 * { apac: 70, eu: 65 }, both can, because a new znode inherits the vectors of earlier deletions.
 * Then the time of its creation decides.
 */
export function isCreatedSince(node: Lineage, region: string, sync: LastSync): boolean {
  const { czxid, ctimeMs, version, stamp, vector = [] } = node;
  const creators = [...vector].filter(([, count]) => count >= czxid).map(([name]) => name);
  if (czxid <= sync.index || !creators.includes(region)) return false;
  // The stamp of a znode that was never changed is its creator's.
  if (version === 0) return stamp?.region === region;
  return creators.length === 1 || ctimeMs >= sync.timeMs;
}
