import type { ZoneTable } from "@meridian/zones";
import type { NodeStore } from "../nodes/node-store.ts";
import type { Znode } from "../nodes/znode.ts";
import type { SessionTable } from "../sessions/session-table.ts";

/** The state that determines which nodes a move deletes, and the paths of those nodes. */
export interface MovingState {
  readonly cluster: string;
  readonly nodes: NodeStore;
  readonly sessions: SessionTable;
  readonly zones: ZoneTable;
  strays: Set<string>;
}

/**
 * Finds the ephemeral nodes that do not survive their zone's move, because their sessions are
 * unknown at the new home. Sessions move with their zone, unless the old home is lost.
 */
export function findStrays(state: MovingState): void {
  const nodes = state.zones.hasMoved
    ? state.nodes.ephemerals().filter((node) => isStray(state, node))
    : [];
  state.strays = new Set(nodes.map(({ path }) => path).sort());
}

/** Whether a node is ephemeral and does not survive its zone's move. */
export function isStray(
  { zones, cluster, sessions }: MovingState,
  { path, owner }: Znode,
): boolean {
  const ownership = zones.ownership(path);
  if (owner === undefined || ownership.cluster !== cluster) return false;
  const isKnown = sessions.get(owner) !== undefined || sessions.isEnding(owner);
  return !isKnown && (ownership.zone.moved ?? zones.placementAt(path)?.hasMoved) !== undefined;
}
