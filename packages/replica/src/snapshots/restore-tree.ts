import type { SnapshotMark } from "@meridian/consensus";
import type { Clock } from "@meridian/serving";
import type { Storage } from "@meridian/storage";
import { Tree, type TreeLimits, type TreeRestorer } from "@meridian/tree";
import { InlineRestore } from "./inline-restore.ts";
import { yieldTurn } from "./pacing.ts";
import { SnapshotDecoder } from "./snapshot-decoder.ts";
import { isInlineUnder } from "./value-balance.ts";

/** Number of records restored per event loop turn, which takes a millisecond or two. */
const restoredPerSlice = 500;
/** Number of nodes indexed per event loop turn while the tree is in use. */
const caughtUpPerSlice = 1_000;

/** Options for restoring a tree. A tree that replaces another inherits its limits. */
export interface RestoreOptions {
  /**
   * Whether the member is a witness, whose snapshot consists only of its mark. Defaults to false.
   */
  readonly witness?: boolean;
  readonly limits?: Partial<TreeLimits> | undefined;
  /** Whether new values stay in memory, for a tree that outlasts the storage. */
  readonly isDetached?: boolean;
}

/**
 * Restores the tree from the storage's snapshot, or returns an empty tree if there is none. A
 * witness gets an empty tree at the snapshot's index. The tree's history is backed by the storage's
 * pages.
 * @throws {StorageError} CORRUPT.
 */
export async function restoreTree(
  storage: Storage,
  clock: Clock,
  { witness = false, limits, isDetached = false }: RestoreOptions = {},
): Promise<Tree> {
  const mark = storage.log.snapshot();
  const { identity, pages: archive } = storage;
  const values = isDetached ? undefined : storage.values;
  const options = { incarnation: identity.incarnation, limits, archive, values };
  if (mark === undefined || witness) {
    const tree = new Tree(options);
    if (mark !== undefined) tree.skip(mark.index);
    return tree;
  }
  if (values) values.parks = isInlineUnder(mark.configuration);
  const inline = values?.parks === true ? new InlineRestore(values) : undefined;
  const restorer = Tree.restorer({ ...options, values: inline ?? values });
  await addRecords(restorer, storage, clock);
  inline?.finish(restorer);
  const tree = restorer.finish();
  if (values?.listed.length === 0) await importHistory(restorer, storage, mark);
  void catchUp(tree, clock);
  return tree;
}

async function addRecords(restorer: TreeRestorer, storage: Storage, clock: Clock): Promise<void> {
  const { listed } = storage.values;
  let left = restoredPerSlice;
  for await (const records of storage.readSnapshot()) {
    const decoder = new SnapshotDecoder(restorer, records, listed);
    for (left -= decoder.decode(left); left === 0; left -= decoder.decode(left)) {
      await yieldTurn(clock);
      left = restoredPerSlice;
    }
    await storage.values.drain();
  }
}

/** Takes over the old revisions that a release up to format 5 has kept for its last snapshot. */
async function importHistory(
  restorer: TreeRestorer,
  { pages, values }: Storage,
  mark: SnapshotMark,
): Promise<void> {
  const earlier = await pages?.space.earlier(labelOf(mark));
  if (earlier === undefined) return;
  const steps = restorer.importHistory(earlier.note);
  for (let step = steps.next(); step.done !== true; await values.drain())
    step = steps.next(await earlier.read(step.value));
}

/** Returns the label of a snapshot's `PageSpace.earlier`. */
export function labelOf({ index, term }: Pick<SnapshotMark, "index" | "term">): string {
  return `${index}-${term}`;
}

/** Finishes restoring the tree in the background, while the member is already serving. */
async function catchUp(tree: Tree, clock: Clock): Promise<void> {
  while (tree.catchUp(caughtUpPerSlice)) await yieldTurn(clock);
}
