import { type Configuration, membersOf } from "@meridian/consensus";
import { type Clock, decodeCommand } from "@meridian/serving";
import type { Storage } from "@meridian/storage";
import type { Tree } from "@meridian/tree";
import { checkReadable } from "../membership/abilities-note.ts";
import { noteOf, withNote, withRemovals } from "../membership/member-note.ts";
import { configurationCodec } from "../raft-options.ts";
import { yieldTurn } from "../snapshots/pacing.ts";
import { restoreTree } from "../snapshots/restore-tree.ts";

/** The complete state recovered from a stopped member. */
export interface Survivor {
  readonly tree: Tree;
  readonly configuration: Configuration;
  /** Time of the last command in the member's log, or 0 if there is none. */
  readonly lastWriteMs: number;
}

const batchBytesMax = 1024 * 1024;

/**
 * Applies the whole log of a stopped member to its snapshot. Entries beyond its commit index are
 * included, because a leader may have acknowledged them. `initial` is the configuration of a new
 * group.
 * @throws {StorageError}
 */
export async function readSurvivor(
  storage: Storage,
  initial: Configuration,
  clock: Clock,
): Promise<Survivor> {
  const { log } = storage;
  let configuration = log.snapshot()?.configuration ?? initial;
  checkReadable(configuration);
  const tree = await restoreTree(storage, clock, { isDetached: true });
  let lastWriteMs = 0;
  while (tree.appliedIndex < log.lastIndex()) {
    const entries = log.entries(tree.appliedIndex + 1, log.lastIndex() + 1, batchBytesMax);
    for (const { index, term, kind, data } of entries) {
      if (kind === "configuration") {
        configuration = configurationCodec.decode(data);
        checkReadable(configuration);
      }
      const command = kind === "command" ? decodeCommand(data) : undefined;
      if (command === undefined) tree.skip(index);
      else tree.apply(index, term, command);
      lastWriteMs = command?.timeMs ?? lastWriteMs;
    }
    await yieldTurn(clock);
  }
  return { tree, configuration, lastWriteMs };
}

/**
 * Returns a configuration in which this member is the only voter and all other names are retired.
 */
export function soleVoter(before: Configuration, node: string): Configuration {
  const note = noteOf(before, node);
  const own = before.groups.find(({ voters }) => voters.includes(node)) ?? before.groups[0];
  const groups = [{ name: own?.name ?? "voters", voters: [node], weight: 1 }];
  const alone = { groups, learners: [], witnesses: [], outgoingGroups: [], autoLeave: false };
  // Notes that begin with # describe the lost history.
  const notes = Object.entries(before.notes ?? {}).filter(([key]) => !key.startsWith("#"));
  const others = membersOf(before).filter((member) => member !== node);
  const next = withRemovals({ ...alone, notes: Object.fromEntries(notes) }, others);
  if (note?.role !== "regional-observer") return next;
  return withNote(next, node, { ...note, role: "regional-voter" });
}
