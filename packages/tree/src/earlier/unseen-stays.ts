import type { Change } from "../change.ts";
import type { Znode } from "../nodes/znode.ts";
import { continues } from "../remote/skipped-writes.ts";
import type { State } from "../state.ts";

/**
 * Whether a change shows that its zone has been away and come back, under tables that have yet to
 * arrive. Without epochs, a stream does not wait for them.
 */
export function skipsStay(state: State, node: Znode, change: Change): boolean {
  if (change.stamp !== undefined) return false;
  return change.stat.version > node.version + 1 && continues(state, node, change);
}
