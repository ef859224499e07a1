import { decodeCommand, encodeCommand } from "@meridian/serving";
import type { Tree } from "@meridian/tree";

/**
 * Returns only the commands that the leader's log is allowed to store. The member that accepted a
 * write may not have known yet that its zone is restricted to other regions.
 */
export function permittedCommands(
  commands: readonly Uint8Array[],
  tree: Tree,
): readonly Uint8Array[] {
  return commands.map((bytes) => {
    const standIn = tree.standInFor(decodeCommand(bytes));
    return standIn === undefined ? bytes : encodeCommand(standIn);
  });
}
