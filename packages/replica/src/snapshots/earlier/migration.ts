import type { SnapshotMark } from "@meridian/consensus";
import type { Clock, Log } from "@meridian/serving";
import { reasonOf, type Storage, StorageError } from "@meridian/storage";
import { Tree, type TreeLimits, type TreeRestorer } from "@meridian/tree";
import { hasValueFiles, withValueFiles } from "../../membership/abilities-note.ts";
import { addRecords } from "../restore-tree.ts";
import { recordsOf } from "../snapshot-taker.ts";
import { InlineRestore } from "./inline-restore.ts";

/** The dependencies of `migrateSnapshot`. */
export interface MigrationOptions {
  readonly witness: boolean;
  readonly limits?: Partial<TreeLimits>;
  readonly clock: Clock;
  readonly log: Log;
}

/** How far a migration has come. */
interface Progress {
  step: "reading the snapshot" | "reading old revisions" | "writing the snapshot";
  /** The bytes that this step has read or written. */
  bytes: number;
}

/** Interval at which a migration logs its progress. */
const progressMs = 5_000;

/**
 * Replaces a snapshot of an earlier form with one of today's, at the same index. Call this after
 * opening the storage, before anything else uses it.
 *
 * The old files stay as they are until one atomic step makes the new snapshot current, whose mark
 * says that it has today's form. So after a crash, the next call either begins again or only
 * deletes what is left.
 * @throws {StorageError} FULL, with the old data intact; CORRUPT, IO.
 */
export async function migrateSnapshot(storage: Storage, options: MigrationOptions): Promise<void> {
  const mark = storage.log.snapshot();
  if (mark !== undefined && !options.witness && !hasValueFiles(mark.configuration))
    await migrate(storage, mark, options);
  await storage.earlierPages.delete();
}

async function migrate(
  storage: Storage,
  mark: SnapshotMark,
  options: MigrationOptions,
): Promise<void> {
  const { clock, log } = options;
  const { index } = mark;
  const startedMs = clock.nowMs();
  const progress: Progress = { step: "reading the snapshot", bytes: 0 };
  const report = (): void => {
    log.info({ index, ...progress }, "still migrating the snapshot");
    cancelReport = clock.after(progressMs, report);
  };
  let cancelReport = clock.after(progressMs, report);
  log.info({ index }, "migrating a snapshot of an earlier format");
  try {
    const tree = await readTree(storage, mark, options, progress);
    await writeTree(storage, mark, tree, clock, progress);
  } catch (cause) {
    if (!(cause instanceof StorageError) || cause.code !== "FULL") throw cause;
    const what = `cannot migrate the snapshot of an earlier format: ${reasonOf(cause)}`;
    const remedy = "Nothing is lost. Free as much space as the data directory takes, and restart";
    throw new StorageError("FULL", `${what}. ${remedy}`, { cause });
  } finally {
    cancelReport();
  }
  log.info({ index, ms: Math.round(clock.nowMs() - startedMs) }, "snapshot migrated");
}

/** The records have all present data. Old revisions are in the list of values, or else in pages. */
async function readTree(
  storage: Storage,
  mark: SnapshotMark,
  { limits, clock }: MigrationOptions,
  progress: Progress,
): Promise<Tree> {
  const inline = new InlineRestore(storage.values);
  const { incarnation } = storage.identity;
  const restorer = Tree.restorer({ incarnation, limits, values: inline });
  await addRecords(restorer, storage, clock, (bytes) => (progress.bytes += bytes));
  const hasRevisions = inline.addRevisions(restorer);
  const tree = restorer.finish();
  if (!hasRevisions) await importPages(restorer, storage, mark, progress);
  return tree;
}

async function importPages(
  restorer: TreeRestorer,
  { earlierPages, values }: Storage,
  { index, term }: SnapshotMark,
  progress: Progress,
): Promise<void> {
  const pages = await earlierPages.open(index, term);
  if (pages === undefined) return;
  progress.step = "reading old revisions";
  progress.bytes = 0;
  const steps = restorer.importHistory(pages.note);
  for (let step = steps.next(); step.done !== true; await values.drain()) {
    const page = await pages.read(step.value);
    progress.bytes += page?.bytes.byteLength ?? 0;
    step = steps.next(page);
  }
}

/** Only a rewrite replaces a snapshot at its own index. It also gives the log today's form. */
async function writeTree(
  storage: Storage,
  mark: SnapshotMark,
  tree: Tree,
  clock: Clock,
  progress: Progress,
): Promise<void> {
  progress.step = "writing the snapshot";
  progress.bytes = 0;
  const snapshot = tree.snapshot();
  const values = storage.values.list();
  async function* records() {
    for await (const batch of recordsOf(snapshot, values, clock, () => true)) {
      progress.bytes += batch.bytes.byteLength;
      yield batch;
    }
  }
  try {
    const configuration = withValueFiles(mark.configuration);
    await storage.rewrite({ mark: { ...mark, configuration }, records: records(), values });
  } finally {
    snapshot.release();
  }
}
