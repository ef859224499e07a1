import { isWithin, type Zone, type ZoneTable } from "@meridian/zones";
import type { Authorities } from "../authority/authorities.ts";
import type { Position } from "../change.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import { type Jumps, jumpsPast, shownAt } from "../authority/jumps.ts";
import type { Failure } from "../failure.ts";
import type { Draft } from "../nodes/draft.ts";
import { addHash, finishHash, hashNumber, hexOf, newHash } from "../nodes/hash.ts";
import { isGuest } from "../sessions/guests.ts";
import type { Session, SessionTable } from "../sessions/session-table.ts";

/** The state that a store's move reads and changes. */
export interface MoveState {
  readonly cluster: string;
  readonly appliedIndex: number;
  readonly zones: ZoneTable;
  zonesChangedAt: number | undefined;
  readonly nodes: NodeStore;
  readonly sessions: SessionTable;
  readonly authorities: Authorities;
  readonly cursors: { get(origin: string): Omit<Position, "cluster"> | undefined };
  readonly stores: {
    refuseWrite(path: string): string | undefined;
    refuseDoor(id: string | undefined): string | undefined;
  };
  owns(path: string): boolean;
}

/**
 * Where a store stands for one cluster. It is `leaving` or `arriving` while its zone is sealed, and
 * `away` once it has moved and another cluster has it. Every other store is `settled`.
 */
export type Passage = "settled" | "leaving" | "arriving" | "away";

/** Entries that an old home may apply after a seal while it still reports its revisions. */
export const sealedEntriesMax: number = 2 ** 19;

/** See `Passage`. */
export function passageOf(
  { zones, cluster }: Pick<MoveState, "zones" | "cluster">,
  root: string,
): Passage {
  if (!zones.isMoving && !zones.hasMoved) return "settled";
  const { prefix, home, moving, moved } = zones.ownership(root).zone;
  if (prefix !== root) return "settled";
  if (moving?.isStore === true && home === cluster) return "leaving";
  if (moving?.isStore === true && moving.to === cluster) return "arriving";
  return moved?.revision === undefined || home === cluster ? "settled" : "away";
}

/** Refuses to open or end a session of a store that this cluster does not serve now. */
export function refuseUnsettled(
  state: MoveState,
  root: string | undefined,
  id?: string,
): Failure | undefined {
  if (!root) return undefined;
  const message = state.stores.refuseDoor(id) ?? state.stores.refuseWrite(root);
  if (message !== undefined) return { code: "MOVED", message, hint: "" };
  if (passageOf(state, root) === "settled") return undefined;
  return { code: "MOVED", message: `the store at ${root} is moving or has moved`, hint: "" };
}

/** The sessions of a store. */
export function sessionsOf({ sessions }: Pick<MoveState, "sessions">, root: string): Session[] {
  return [...sessions.values()].filter(({ store }) => store === root);
}

/**
 * Summarizes what a new home needs besides a sealed store's nodes: its sessions, and the jumps of
 * its revisions. `revision` is at or after the last change of the store.
 */
export function digestStore(
  state: MoveState,
  root: string,
): { readonly storeDigest: string; readonly storeRevision: number } {
  const { cluster: home = "", zone } = state.zones.ownership(root);
  const jumps = jumpsOf(state, home);
  const sum = newHash();
  for (const { index, offset } of jumps) hashNumber(sum, index + offset);
  for (const { id, timeoutMs } of zone.moving?.isStore === true ? sessionsOf(state, root) : []) {
    const hash = newHash();
    hashNumber(hash, id);
    hashNumber(hash, timeoutMs);
    finishHash(hash);
    addHash(sum, hash);
  }
  // etcd 3.4's client resumes a watch at the revision of its progress, which is the seal's.
  const own = (state.zonesChangedAt ?? state.appliedIndex + 1) - 1;
  const index = home === state.cluster ? own : (state.cursors.get(home)?.index ?? 0);
  return { storeDigest: hexOf(sum), storeRevision: shownAt(jumps, index) };
}

/**
 * Carries out a new zone table's moves of stores. Every cluster that holds a store's nodes notes
 * the revisions that clients have seen for them, and the new home leaps above all of those. The
 * sessions exist at both homes while the zone is sealed, and only at the owner afterwards.
 */
export function switchStores(state: MoveState, before: ZoneTable, draft: Draft): void {
  const { zones, cluster, sessions, authorities } = state;
  state.zonesChangedAt = draft.index;
  const isOfStore = ({ moving, moved }: Zone): boolean =>
    moving?.isStore === true || moved?.revision !== undefined;
  if (!zones.zones.some(isOfStore) && !before.zones.some(isOfStore)) return;
  for (const { prefix, home, moved } of zones.zones.filter(isOfStore)) {
    if (passageOf(state, prefix) === "leaving") adopt(state, prefix);
    const old = before.ownership(prefix);
    if (moved?.revision === undefined || old.zone.moved?.id === moved.id) continue;
    // A cluster that has skipped a move copies the zone, with its numbers.
    if (old.cluster === moved.from) state.nodes.renumber(prefix, jumpsOf(state, moved.from));
    if (home !== cluster) continue;
    authorities.jumps = jumpsPastStores(authorities.jumps, draft.index, [{ moved }]);
  }
  for (const session of sessions.values()) {
    if (isLeftOver(state, before, session.store)) sessions.close(session.id);
  }
}

/** Makes `index` show a revision above all that the former homes of these zones' stores gave. */
export function jumpsPastStores(
  jumps: Jumps,
  index: number,
  zones: readonly Pick<Zone, "moved">[],
): Jumps {
  const revisions = zones.flatMap(({ moved }) => moved?.revision ?? []);
  if (revisions.length === 0) return jumps;
  return jumpsPast(jumps, index, Math.max(...revisions) + 2 * sealedEntriesMax);
}

/** Whether a store's sessions are of a home that it has left, or of a cancelled move. */
function isLeftOver(state: MoveState, before: ZoneTable, root: string): boolean {
  if (root === "") return false;
  const now = passageOf(state, root);
  const was = passageOf({ zones: before, cluster: state.cluster }, root);
  return now === "away" || (was === "arriving" && now !== was && !state.owns(root));
}

/** Binds to a store the sessions that own its nodes and predate the binding of sessions. */
export function adopt(
  { nodes, sessions }: MoveState,
  root: string,
  isOwn: (session: number) => boolean = () => true,
): void {
  for (const { path, owner = 0 } of nodes.ephemerals()) {
    const session = sessions.get(owner);
    if (session?.store === "" && isGuest(session) && isWithin(path, root) && isOwn(owner)) {
      sessions.bind(owner, root);
    }
  }
}

function jumpsOf({ authorities, cursors, cluster }: MoveState, home: string): Jumps {
  if (home === cluster) return authorities.jumps;
  return authorities.numberings.of(home, cursors.get(home)?.incarnation ?? 1)?.jumps ?? [];
}
