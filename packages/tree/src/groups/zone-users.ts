import { isWithin, joinPath } from "@meridian/zones";
import { isGuest, isPlainSession } from "../sessions/guests.ts";
import type { State } from "../state.ts";
import { storeMark } from "../values/versioned-roots.ts";

/** What ties a zone to a cluster, besides its data. */
export interface ZoneUsers {
  /** Roots of the etcd stores in the zone. */
  readonly stores: readonly string[];
  /** Whether the cluster serves an etcd store from the zone, or a session that follows no move. */
  readonly isInUse: boolean;
  /** Whether a session that cannot be in two homes owns nodes in the zone and outside of it. */
  readonly splitsSession: boolean;
}

/** Finds a cluster's users of the zone that contains a path. */
export function usersOf(state: State, path: string, isStore: boolean): ZoneUsers {
  const { zones, nodes, sessions, holding } = state;
  const { zone } = zones.ownership(path);
  const isInside = (other: string): boolean => zones.ownership(other).zone === zone;
  const roots = nodes.versioned.roots.filter((root) => nodes.get(joinPath(root, storeMark)));
  let isInUse = roots.some((root) => {
    return (isInside(root) || isWithin(path, root)) && holding.storeOf(root) === holding.cluster;
  });
  let splitsSession = false;
  for (const session of sessions.values()) {
    if (!isGuest(session) && !isPlainSession(session)) continue;
    const sides = new Set<boolean>();
    nodes.ownedBy(session.id).visit(undefined, (node) => sides.add(isInside(node.path)).size < 2);
    isInUse ||= sides.has(true);
    splitsSession ||= sides.size === 2 && (isStore || isPlainSession(session));
  }
  return { stores: roots.filter(isInside), isInUse, splitsSession };
}
