import { tokenAt, type Zone, type ZoneTable } from "@meridian/zones";
import type { Draft } from "../nodes/draft.ts";
import type { NodeStore } from "../nodes/node-store.ts";

/** A cluster whose zone table has just changed. */
interface Owner {
  readonly cluster: string;
  readonly incarnation: number;
  readonly nodes: NodeStore;
  readonly zones: ZoneTable;
  readonly completeAfter: ReadonlyMap<string, number>;
  copyAnew(cluster: string): void;
}

/**
 * Preserves the fencing tokens of ephemeral nodes across a zone table change, so that the zone's
 * new offset applies only to nodes created from now on. The `czxid` of a node that moved here with
 * its zone is an index in the old home's log. A mirror that keeps following a moved zone (`goesOn`)
 * also does this, since the new home's changes do not include the tokens.
 */
export function keepTokens(
  owner: Owner,
  before: ZoneTable,
  draft: Draft,
  goesOn: (zone: Zone) => boolean,
): void {
  const { cluster, nodes, zones } = owner;
  if (!zones.isFenced && !zones.hasMoved && !before.isFenced) return;
  const ephemerals = nodes.ephemerals().sort((a, b) => (a.path < b.path ? -1 : 1));
  for (const node of ephemerals) {
    const { path, czxid, fencingToken } = node;
    const old = before.ownership(path);
    const now = zones.ownership(path);
    const isHome = now.cluster === cluster;
    if (fencingToken !== undefined || !(isHome || goesOn(now.zone))) continue;
    const token =
      isHome && old.cluster === cluster
        ? ownToken(owner, czxid, before.fenceAt(path), zones.fenceAt(path))
        : movedToken(czxid, now.zone, before.placementAt(path) && before.fenceAt(path));
    if (token !== undefined) draft.keepToken(node, token);
  }
}

/**
 * Returns the token of a node that this cluster created at `index`, if its zone's offset is
 * changing.
 */
function ownToken(
  { incarnation }: Owner,
  index: number,
  old: number,
  now: number,
): number | undefined {
  return old === now ? undefined : tokenAt({ incarnation, index }, old);
}

/**
 * Returns the token of a node that the zone's former home created at `index`, if the zone has
 * moved.
 */
function movedToken(index: number, { moved }: Zone, fence: number | undefined): number | undefined {
  return (
    moved && tokenAt({ incarnation: moved.incarnation, index }, fence ?? moved.fenceBefore ?? 0)
  );
}

/**
 * Requests a snapshot from each home that preserves tokens because its fencing offset has changed.
 * Entries of earlier releases were applied without this request, so it is made only once
 * `completeAfter` is tracked.
 */
export function fetchTokens(mirror: Owner, before: ZoneTable): void {
  const { nodes, zones, completeAfter } = mirror;
  if (!zones.isFenced && !before.isFenced) return;
  for (const { path, fencingToken } of nodes.ephemerals()) {
    const old = before.ownership(path);
    const now = zones.ownership(path);
    const { cluster = "" } = now;
    if (fencingToken !== undefined || old.cluster !== cluster) continue;
    if (before.fenceAt(path) !== zones.fenceAt(path) && completeAfter.has(cluster))
      mirror.copyAnew(cluster);
  }
}
