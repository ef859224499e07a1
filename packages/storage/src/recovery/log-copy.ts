import type { LargeData } from "../log/large-data.ts";
import { StoredLog } from "../log/stored-log.ts";
import type { Table } from "../medium.ts";
import { emptyExtent, type LogExtent } from "../state.ts";

/** The destination of a log's copy. */
export interface CopyTarget {
  readonly table: Table;
  readonly large: LargeData;
  /** Returns the state that goes with an extent of the copy. */
  readonly encode: (extent: LogExtent) => Buffer;
  /** Rejects if this many bytes may not be written. */
  readonly checkRoom: (bytes: number) => Promise<void>;
}

const batchBytesMax = 1024 * 1024;

/**
 * The index after which a repair copies the log. Entries up to `snapshotIndex` are copied only if
 * they are in memory, so that damage among them does not matter.
 */
export function lastDispensable(log: StoredLog, snapshotIndex: number): number {
  return Math.max(log.firstIndex() - 1, Math.min(snapshotIndex, log.cachedFrom - 1));
}

/**
 * Copies the entries after `before` into an empty table. The log must not change meanwhile.
 * @throws {StorageError} CORRUPT or MISSING if one is neither in memory nor intact.
 */
export async function copyLog(
  log: StoredLog,
  before: number,
  { table, large, encode, checkRoom }: CopyTarget,
): Promise<StoredLog> {
  const extent = emptyExtent(log.extent.generation + 1, before, log.term(before) as number);
  const copy = new StoredLog(table, large, extent, 0);
  while (copy.lastIndex() < log.lastIndex()) {
    const entries = log.entries(copy.lastIndex() + 1, log.lastIndex() + 1, batchBytesMax);
    await checkRoom(entries.reduce((bytes, { data }) => bytes + data.byteLength, 0));
    const change = copy.prepare(undefined, entries, encode);
    if (change.large !== undefined) await large.write(change.large);
    await table.batch(change.operations);
    copy.apply(change);
  }
  return copy;
}
