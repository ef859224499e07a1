import type { ZoneTable } from "@meridian/zones";
import { passageOf } from "../stores/store-move.ts";
import { isGuest } from "../sessions/guests.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import type { Session, SessionTable } from "../sessions/session-table.ts";
import type { RegionEntry } from "./region-list.ts";

/** The state that determines which sessions move with a zone. */
interface SessionHome {
  readonly cluster: string;
  readonly nodes: NodeStore;
  readonly sessions: SessionTable;
  readonly zones: ZoneTable;
  readonly regionList: readonly RegionEntry[];
}

/**
 * Returns the sessions that own ephemeral nodes in zones moving from or to this cluster, keyed by
 * new home. The new home must have these sessions when it takes over; otherwise their nodes would
 * be deleted.
 */
export function movingSessions({
  cluster,
  nodes,
  sessions,
  zones,
}: SessionHome): ReadonlyMap<string, ReadonlySet<Session>> {
  const moving = new Map<string, Set<Session>>();
  if (!zones.isMoving) return moving;
  for (const { path, owner = 0 } of nodes.ephemerals()) {
    const ownership = zones.ownership(path);
    const to = ownership.zone.moving?.to;
    const session = sessions.get(owner);
    if (to === undefined || to === ownership.cluster || session === undefined) continue;
    if (ownership.cluster !== cluster && to !== cluster) continue;
    if (movesWithStore({ zones, cluster }, session)) continue;
    const known = moving.get(to) ?? new Set();
    moving.set(to, known.add(session));
  }
  return moving;
}

/**
 * Returns this cluster's etcd and ZooKeeper sessions that own ephemeral nodes in zones that have
 * moved away, keyed by current home. Such clients do not follow a move on their own.
 */
export function departedSessions({
  cluster,
  nodes,
  sessions,
  zones,
}: SessionHome): ReadonlyMap<string, ReadonlySet<Session>> {
  const departed = new Map<string, Set<Session>>();
  if (!zones.hasMoved) return departed;
  for (const session of sessions.values()) {
    if (!isGuest(session) || movesWithStore({ zones, cluster }, session)) continue;
    nodes.ownedBy(session.id).visit(undefined, ({ path }) => {
      const { cluster: home = cluster } = zones.ownership(path);
      if (home !== cluster) departed.set(home, (departed.get(home) ?? new Set()).add(session));
      return true;
    });
  }
  return departed;
}

/** The other clusters in which a session has, or will have, ephemeral nodes. */
export interface Branches {
  /**
   * The clusters that were recorded for the session, or that took over its ephemeral nodes in a
   * move.
   */
  readonly clusters: readonly string[];
  /** The clusters to which the session's ephemeral nodes are moving. */
  readonly coming: readonly string[];
}

/**
 * The other clusters in which a session has ephemeral nodes. Without `isUnrecorded`, the session
 * is taken to have recorded each cluster in which it created one.
 */
export function branchesOf(
  { cluster, nodes, sessions, zones, regionList }: SessionHome,
  id: number,
  isUnrecorded: boolean,
): Branches {
  const clusters = new Set(sessions.get(id)?.branches);
  const coming = new Set<string>();
  // A region that left cleanly has handed over all its nodes. The sessions of a lost region end
  // with it.
  for (const { region, state, isLost } of regionList) {
    if (state === "removed" && !isLost) clusters.delete(region);
  }
  if (movesWithStore({ zones, cluster }, sessions.get(id))) return { clusters: [], coming: [] };
  if (isUnrecorded || zones.hasMoved || zones.isMoving) {
    nodes.ownedBy(id).visit(undefined, ({ path }) => {
      const { cluster: home = cluster, zone } = zones.ownership(path);
      if (home !== cluster) clusters.add(home);
      else if (zone.moving !== undefined && zone.moving.to !== home) coming.add(zone.moving.to);
      return true;
    });
  }
  return { clusters: [...clusters], coming: [...coming] };
}

/** Whether a session changes its home with its store, and so needs no copy. */
function movesWithStore(
  home: Pick<SessionHome, "zones" | "cluster">,
  session: Session | undefined,
): boolean {
  return !!session?.store && passageOf(home, session.store) !== "settled";
}
