import type { Clock } from "@meridian/serving";
import type { Storage } from "@meridian/storage";
import { Tree, type TreeLimits, type TreeRestorer } from "@meridian/tree";
import { yieldTurn } from "./pacing.ts";
import { SnapshotDecoder } from "./snapshot-decoder.ts";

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
  const restorer = Tree.restorer(options);
  await addRecords(restorer, storage, clock);
  const tree = restorer.finish();
  void catchUp(tree, clock);
  return tree;
}

/** Adds the records of the storage's snapshot. `onRead` gets the size of each chunk. */
export async function addRecords(
  restorer: TreeRestorer,
  storage: Storage,
  clock: Clock,
  onRead?: (bytes: number) => void,
): Promise<void> {
  const { listed } = storage.values;
  let left = restoredPerSlice;
  for await (const records of storage.readSnapshot()) {
    const decoder = new SnapshotDecoder(restorer, records, listed);
    for (left -= decoder.decode(left); left === 0; left -= decoder.decode(left)) {
      await yieldTurn(clock);
      left = restoredPerSlice;
    }
    onRead?.(records.bytes.byteLength);
    await storage.values.drain();
  }
}

/** Finishes restoring the tree in the background, while the member is already serving. */
async function catchUp(tree: Tree, clock: Clock): Promise<void> {
  while (tree.catchUp(caughtUpPerSlice)) await yieldTurn(clock);
}
