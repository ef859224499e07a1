import { utf8Text } from "@meridian/merge";
import { isInGroup, parseZones, type Zone, zonesPath, type ZoneTable } from "@meridian/zones";
import { copyReturned, forgetCursors } from "../earlier/whole-copies.ts";
import { acquireRanges, type AcquiringState } from "../ranges/acquire.ts";
import type { Draft } from "../nodes/draft.ts";
import type { Position } from "../change.ts";
import { noteFormerHomes, type RememberingState } from "../requests/former-homes.ts";
import { isGuestOrCopy, isPlainSession } from "../sessions/guests.ts";
import type { Admissions } from "./admissions.ts";
import type { Exclusions } from "./exclusions.ts";
import { evict } from "./eviction.ts";
import { fetchTokens, keepTokens } from "./kept-tokens.ts";
import { keepLostWrites, type LosingState } from "./lost-writes.ts";
import { findStrays, type MovingState } from "./strays.ts";
import type { ZoneChanges } from "./zone-changes.ts";
import { type DigestedState, digestZone } from "./zone-digest.ts";
import { nothing, Znode } from "../nodes/znode.ts";
import { type HoldingState, switchHolding } from "../groups/holding-switch.ts";
import { reviewLeftovers } from "../groups/leftovers.ts";

/** The part of a cluster's state that depends on the zone table, and the table itself. */
export interface ZonedState
  extends MovingState, LosingState, HoldingState, DigestedState, RememberingState, AcquiringState {
  readonly cluster: string;
  readonly incarnation: number;
  readonly admissions: Admissions;
  readonly exclusions: Exclusions;
  readonly handovers: HoldingState["handovers"] & AcquiringState["handovers"];
  readonly zoneChanges: ZoneChanges;
  readonly cursors: Map<string, Position>;
  isGroup(cluster: string): boolean;
  useZones(zones: ZoneTable): void;
  fixed: ReadonlySet<string>;
}

/**
 * Activates a newly written zone table. Every cluster does this independently when it receives the
 * table, with the same result. Returns whether the cluster's followers need a new snapshot: data
 * has left this region (see `evict`), or a zone that moves here differs from its digest.
 */
export function switchZones(state: ZonedState, draft: Draft): boolean {
  const before = state.zones;
  // An unreadable table comes from a newer release, so the old table stays in effect.
  if (!readZones(state)) return false;
  state.zoneChanges.note(state.appliedIndex, before, state.zones);
  state.admissions.note(state.appliedIndex, before, state.zones);
  if (state.founding === undefined) return drop(state, before);
  state.exclusions.note(state.appliedIndex, [before, state.zones], state);
  reviewLeftovers(state, before);
  const arrivals = arrivalsIn(state, before);
  const goesOn = (zone: Zone): boolean => arrivals.get(zone) === true && followsOn(state, zone);
  oustHolders(state, before);
  noteGroupBranches(state, before);
  noteFormerHomes(state, before, draft.timeMs);
  endMovedEphemerals(state, before, draft);
  // Otherwise the copy of a range would report its ephemeral nodes as changed.
  keepTokens(state, before, draft, (zone) => goesOn(zone) || isHandedOver(state, before, zone));
  keepLostWrites(state, before, draft.timeMs);
  ensureRoots(state, draft);
  const { epoch: old } = before.placements;
  const { epoch } = state.zones.placements;
  if (old + epoch > 0) acquireRanges(state, before, draft, goesOn);
  if (!hasEpochs(before, state.zones)) forgetCursors(state, before, goesOn);
  if (old === 0) copyReturned(state, before);
  fetchTokens(state, before);
  findStrays(state);
  // A session may have ended at the old home since the digest was taken. A mirror that resumes from
  // that digest would miss the deletions.
  const isAhead = [...arrivals].some(([{ prefix, home }, isSame]) => {
    return !isSame && home === state.cluster && before.ownership(prefix).zone.moving?.to === home;
  });
  return drop(state, before) || isAhead;
}

/** Whether a table with an epoch records a zone's move from the owner that this tree knew. */
function isHandedOver({ zones }: ZonedState, before: ZoneTable, { prefix, moved }: Zone): boolean {
  return (
    zones.placements.epoch > 0 &&
    moved !== undefined &&
    moved.from === before.ownership(prefix).cluster
  );
}

/** Whether epochs tell all that has changed between two tables of the same cluster. */
function hasEpochs(before: ZoneTable, now: ZoneTable): boolean {
  const { epoch: old } = before.placements;
  const { epoch } = now.placements;
  if (before.ownership(zonesPath).cluster !== now.ownership(zonesPath).cluster) return false;
  return old === 0 ? epoch === 1 : epoch > 0;
}

/** Removes what this tree no longer stores. Returns whether a residency has evicted data. */
function drop(state: ZonedState, before: ZoneTable): boolean {
  const isEvicted = evict(state, before);
  switchHolding(state, before, state.edgeRegion === undefined && !hasEpochs(before, state.zones));
  return isEvicted;
}

/** Reads the table from its node. Returns false if it cannot be parsed. */
export function readZones(state: ZonedState): boolean {
  const table = parseZones(utf8Text(state.nodes.get(zonesPath)?.data ?? nothing));
  if (typeof table === "string") return false;
  state.useZones(table);
  return true;
}

/**
 * Creates the nodes that the table implies, so that every zone has a root node. An etcd key
 * on a root keeps its lease or its empty value, unless the table is of an earlier release.
 */
export function ensureRoots(state: ZonedState, draft: Draft): void {
  const settled = state.zones.placements.epoch > 0 ? state.fixed : undefined;
  fixRoots(state);
  for (const path of state.fixed) {
    const node = state.nodes.get(path);
    if (node === undefined) draft.create(Znode.blank(path));
    else if (node.isTransient && settled?.has(path) !== true) draft.keep(node);
  }
}

/** Records which nodes the table implies. */
export function fixRoots(state: ZonedState): void {
  state.fixed = new Set(state.zones.roots(state.regions));
  state.eventual.configure(state.cluster, state.fixed);
}

/**
 * Marks the sessions that lose ephemeral nodes because their zone changes hands without them, as in
 * a takeover. The end of its session is the only signal on which every kind of client gives up a
 * lock. Each cluster marks the sessions that it has: a door's may be far from their nodes.
 */
function oustHolders({ nodes, sessions, zones }: ZonedState, before: ZoneTable): void {
  for (const { path, owner = 0 } of nodes.ephemerals()) {
    const old = before.ownership(path);
    const now = zones.ownership(path);
    if (old.cluster === now.cluster) continue;
    const { moved } = now.zone;
    if (moved?.isLost === true || moved?.from !== old.cluster) sessions.oust(owner);
  }
}

/**
 * Records the SDK's sessions whose nodes leave for a group. A client that knows no groups must not
 * resume such a session, even after this cluster has dropped its copy of the nodes.
 */
function noteGroupBranches(state: ZonedState, before: ZoneTable): void {
  const { nodes, sessions, zones, cluster } = state;
  if (!zones.usesGroups) return;
  for (const { path, owner = 0 } of nodes.ephemerals()) {
    const { zone } = zones.ownership(path);
    const session = sessions.get(owner);
    if (session === undefined || isGuestOrCopy(session) || isPlainSession(session)) continue;
    const hasLeft = zone.home !== cluster && zone.home !== before.ownership(path).cluster;
    if (hasLeft && isInGroup(zone)) sessions.addBranch(owner, zone.home);
  }
}

/**
 * Deletes ephemeral nodes on paths with a new owner, which does not know their sessions. Where a
 * home has moved, sessions move with the zone, and the new home deletes the nodes that are left
 * without a session.
 */
function endMovedEphemerals(state: ZonedState, before: ZoneTable, draft: Draft): void {
  for (const node of state.nodes.ephemerals().sort(byPath)) {
    const { path } = node;
    const { cluster, zone } = state.zones.ownership(path);
    const old = before.ownership(path).cluster;
    const hasMoved = old !== cluster && zone.moved?.from !== old;
    // The parent does not count this deletion, since its index differs between clusters.
    if (hasMoved && node.numChildren === 0) draft.delete(node, node.deletion(0));
  }
}

/**
 * Maps each zone that the new table moves to another home to whether this cluster's copy matches
 * the old home's digest.
 */
function arrivalsIn(state: ZonedState, before: ZoneTable): ReadonlyMap<Zone, boolean> {
  const arrivals = new Map<Zone, boolean>();
  for (const zone of state.zones.zones) {
    const { prefix, home, moved } = zone;
    if (moved?.digest === undefined || before.ownership(prefix).cluster === home) continue;
    arrivals.set(zone, digestZone(state, prefix, before).digest === moved.digest);
  }
  return arrivals;
}

/**
 * Whether the complete mirror of a moved zone can continue with the new home's changes, which
 * requires that it has ignored none of them. A snapshot would skip intermediate writes, and so end
 * the watches that must report every write.
 */
function followsOn({ completeAfter }: ZonedState, { home, moved }: Zone): boolean {
  return (completeAfter.get(home) ?? Infinity) <= (moved?.since ?? -1);
}

function byPath(a: Znode, b: Znode): number {
  return a.path < b.path ? -1 : 1;
}
