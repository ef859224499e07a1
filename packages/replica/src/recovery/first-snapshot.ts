import type { Configuration } from "@meridian/consensus";
import type { PackedRecords, Storage } from "@meridian/storage";
import type { SnapshotRecord } from "@meridian/tree";
import { termOfNewEra } from "@meridian/wire";
import { withAbilities } from "../membership/abilities-note.ts";
import { SnapshotEncoder } from "../snapshots/snapshot-encoder.ts";

/** The snapshot at which a restored cluster's log starts. */
export interface FirstSnapshot {
  /** The cluster's initial members. */
  readonly configuration: Configuration;
  readonly index: number;
  /**
   * The snapshot's term. Members with different content must use different terms, so that their
   * snapshots are not treated as identical and the leader's snapshot replaces the others.
   */
  readonly term: number;
  /** The present time, from which the member takes the era of its own term. */
  readonly wallMs: number;
}

const recordsPerBatch = 500;

/**
 * Writes the initial snapshot to a new member's storage. A witness keeps only the snapshot's mark.
 */
export async function writeFirstSnapshot(
  storage: Storage,
  { configuration, index, term, wallMs }: FirstSnapshot,
  records: Iterable<SnapshotRecord> | undefined,
): Promise<void> {
  const mark = { index, term, configuration: withAbilities(configuration) };
  if (records !== undefined) await storage.stageSnapshot(mark, packed(records));
  const hardState = { term: termOfNewEra(term, wallMs), vote: undefined, commitIndex: index };
  await storage.write({ hardState, entries: [], reset: mark });
}

async function* packed(records: Iterable<SnapshotRecord>): AsyncGenerator<PackedRecords> {
  const encoder = new SnapshotEncoder();
  let count = 0;
  for (const record of records) {
    encoder.add(record);
    count += 1;
    if (count % recordsPerBatch === 0) yield encoder.take();
  }
  yield encoder.take();
}
