import type { Configuration } from "@meridian/consensus";
import { type Identity, reasonOf, type Storage, StorageError } from "@meridian/storage";
import type { Tree, TreeLimits } from "@meridian/tree";
import { type Clock, type Log, sleep } from "@meridian/serving";
import { DivergedError } from "../comparison/comparison.ts";
import { checkReadable } from "../membership/abilities-note.ts";
import { forkOf } from "../membership/fork-note.ts";
import { migrateSnapshot } from "../snapshots/earlier/migration.ts";
import { restoreTree } from "../snapshots/restore-tree.ts";

/** The storage of a member, and the tree of its newest snapshot. */
export interface MemberData {
  readonly storage: Storage;
  readonly tree: Tree;
}

/**
 * Disk operations that prepare a stopped member's data for another incarnation. See the
 * corresponding functions in the storage package.
 */
export interface MemberDisk {
  /** Creates a member with this birth. */
  make(identity: Identity, birth: string): Promise<Storage>;
  refound(from: Identity, identity: Identity, configuration: Configuration): Promise<Storage>;
  retire(identity: Identity): Promise<void>;
  /** Writes lines to a file with this name next to the data, and resolves when they are durable. */
  keep(name: string, lines: Iterable<string>): Promise<void>;
}

/** Options for opening a member's data. */
export interface MemberDataOptions {
  /** Opens the stored data, or creates a new member. */
  readonly open: () => Promise<Storage>;
  /** Replaces damaged data with empty storage, preserving the member's term and vote. */
  readonly rebuild: () => Promise<Storage>;
  readonly witness: boolean;
  /** Limits of the tree, where they differ from the server defaults. */
  readonly limits?: Partial<TreeLimits>;
  /** Number of other voters, from which lost data can be restored. */
  readonly otherVoters: number;
  /**
   * Asks the other members, and returns the one that leads this incarnation of the cluster, unless
   * it is a witness. A leader has every committed entry, and no other member is known to.
   */
  readonly findLeader: () => Promise<string | undefined>;
  /** How long a damaged member waits for such a leader, as when all members start together. */
  readonly patienceMs: number;
  readonly clock: Clock;
  readonly log: Log;
}

/** Thrown when a member's data is damaged, and no better copy is known. The data is untouched. */
export class NoBetterCopyError extends StorageError {
  constructor(damage: StorageError) {
    const why = "no other member leads the cluster, so this may be its best copy";
    super(damage.code, `${reasonOf(damage)}, and ${why}`, { cause: damage, repairable: false });
  }
}

/** Interval at which a damaged member asks for a leader. */
const askMs = 500;

/**
 * Opens the data of a member. If it is damaged or has diverged, and another member leads, the
 * member starts empty and recovers its data from the leader. It keeps its term and vote, and does
 * not vote again until it holds everything that it had acknowledged. Waiting for a leader delays no
 * election, since an emptied member could not vote either.
 * @throws {StorageError} if the data cannot be opened, or is damaged beyond repair.
 * @throws {NoBetterCopyError}
 */
export async function openMemberData(options: MemberDataOptions): Promise<MemberData> {
  try {
    return await begin(await openSound(options), options);
  } catch (error) {
    const canRepair = error instanceof StorageError && error.repairable && options.otherVoters > 0;
    if (!canRepair) throw error;
    const leader = await awaitLeader(error, options);
    if (leader === undefined) throw new NoBetterCopyError(error);
    options.log.error(
      { damage: error.message, leader },
      "the data is corrupt: discarding it and recovering from the other members",
    );
    return await begin(await options.rebuild(), options);
  }
}

/** Opens the stored data. A snapshot of a diverged tree has valid checksums, but is damaged too. */
async function openSound({ open }: MemberDataOptions): Promise<Storage> {
  const storage = await open();
  const { divergedIndex } = storage.member;
  if (divergedIndex === undefined) return storage;
  await storage.close();
  throw new StorageError("CORRUPT", new DivergedError(divergedIndex).message);
}

async function awaitLeader(
  damage: StorageError,
  { findLeader, patienceMs, clock, log }: MemberDataOptions,
): Promise<string | undefined> {
  const untilMs = clock.nowMs() + patienceMs;
  let leader = await findLeader();
  if (leader === undefined) {
    log.warn({ error: damage.message }, "the data is damaged: waiting for a leader to repair it");
  }
  while (leader === undefined && clock.nowMs() < untilMs) {
    await sleep(clock, askMs);
    leader = await findLeader();
  }
  return leader;
}

async function begin(storage: Storage, options: MemberDataOptions): Promise<MemberData> {
  try {
    const { configuration } = storage.log.snapshot() ?? {};
    if (configuration !== undefined) checkReadable(configuration);
    await beginIncarnation(storage);
    await migrateSnapshot(storage, options);
    return { storage, tree: await restoreTree(storage, options.clock, options) };
  } catch (error) {
    await storage.close();
    throw error;
  }
}

/**
 * Raises the term of a promoted member to one that the abandoned history never reaches. Entries
 * that were committed in that history but are not in a snapshot may be replaced by the new
 * leader's.
 */
async function beginIncarnation(storage: Storage): Promise<void> {
  const { forced } = storage.member;
  const firstTerm = forced && forkOf(forced.configuration)?.firstTerm;
  if (firstTerm === undefined || storage.hardState().term >= firstTerm) return;
  const commitIndex = storage.log.snapshot()?.index ?? 0;
  const hardState = { term: firstTerm, vote: undefined, commitIndex };
  await storage.write({ hardState, entries: [], reset: undefined });
}
