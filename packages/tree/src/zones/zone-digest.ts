import { groupsPath, isWithin, overlap, regionTemplate, type ZoneTable } from "@meridian/zones";
import {
  addHash,
  finishHash,
  type Hash,
  hashBytes,
  hashNumber,
  hashText,
  hexOf,
  newHash,
  subtractHash,
} from "../nodes/hash.ts";
import { hashOf } from "../nodes/node-digest.ts";
import { NodeTally, ownHash } from "../nodes/node-tally.ts";
import type { Znode } from "../nodes/znode.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import { isLease } from "../sessions/guests.ts";
import type { SessionTable } from "../sessions/session-table.ts";

/** The part of a cluster's state that the digest of a zone reads. */
export interface DigestedState {
  readonly cluster: string;
  readonly zones: ZoneTable;
  readonly nodes: NodeStore;
  readonly fixed: ReadonlySet<string>;
  readonly sessions: SessionTable;
}

/** A summary of a cluster's copy of one zone. */
export interface ZoneDigest {
  /** A digest that is equal in clusters with identical copies of the zone. */
  readonly digest: string;
  readonly nodes: number;
  readonly bytes: number;
  readonly ephemerals: number;
  /** Number of ephemeral nodes whose sessions the cluster does not know. */
  readonly strangers: number;
}

/**
 * Summarizes the contents of the zone that contains a path, excluding nested zones. Of several
 * calls, only the first visits its nodes. `sealed` is the table under which the homes compare.
 */
export function digestZone(
  state: DigestedState,
  path: string,
  sealed: ZoneTable = state.zones,
): ZoneDigest {
  const { nodes, fixed } = state;
  nodes.hash();
  const { tally, top } = tallyOf(state, path);
  const hasEpoch = sealed.placements.epoch > 0;
  tally.count(nodes.get(top), Infinity);
  const sum = { ...(hasEpoch ? tally.sum : tally.ownSum) };
  for (const root of [...fixed].filter(tally.includes).flatMap((it) => nodes.get(it) ?? [])) {
    subtractHash(sum, hasEpoch ? tally.hashOf(root) : ownHash(root));
    addHash(sum, hashOfRoot(root));
  }
  const ephemerals = nodes.ephemerals().filter((node) => tally.includes(node.path));
  return {
    digest: hexOf(sum),
    nodes: tally.nodes,
    bytes: tally.bytes,
    ephemerals: ephemerals.length,
    strangers: ephemerals.filter((node) => isStranger(state, node)).length,
  };
}

/** Does the work of `digestZone` for about `nodesMax` nodes. Returns true while more remains. */
export function prepareZoneDigest(state: DigestedState, path: string, nodesMax: number): boolean {
  const { nodes } = state;
  if (nodes.size <= nodesMax) return false;
  if (nodes.catchUp(nodesMax) || nodes.refreshHashes(nodesMax)) return true;
  const { tally, top } = tallyOf(state, path);
  return !tally.count(nodes.get(top), nodesMax);
}

/**
 * Whether a cluster lacks an ephemeral node's session. Clients may choose the ids of leases, so a
 * lease of a cluster that has never written the node is another one.
 */
function isStranger({ sessions, zones, cluster }: DigestedState, { path, owner }: Znode): boolean {
  const session = sessions.get(owner ?? 0);
  if (session === undefined || !isLease(session)) return session === undefined;
  const { cluster: home, zone } = zones.ownership(path);
  if (zone.moving?.isStore === true && session.store === zone.prefix) return false;
  const formers = zones.placementAt(path)?.released?.map((it) => it.cluster) ?? [];
  return ![home, zone.moved?.from, ...formers, ...Object.values(zone.stores ?? {})].includes(
    cluster,
  );
}

/**
 * Earlier releases may have left a mirror's sequence counters too high, for example at a home that
 * was lost. Under a table without an epoch they count all the same, as those releases expect.
 */
function tallyOf({ zones, nodes }: DigestedState, path: string): { tally: NodeTally; top: string } {
  const { zone } = zones.ownership(path);
  const top = topOf(zone.prefix, path);
  const borders = zones.zones.map(({ prefix }) => prefix).filter((it) => overlap(it, top));
  const hasRecords = zones.usesGroups && overlap(groupsPath, top);
  const name = JSON.stringify([top, zone.prefix, borders.sort(), hasRecords]);
  const tally = nodes.tally(name, () => {
    return new NodeTally(
      (it) => isWithin(it, top) && zones.ownership(it).zone === zone,
      (node) => (node.nextSequence > 0 ? hashOf(node, 0) : undefined),
    );
  });
  return { tally, top };
}

/**
 * Returns the node under which to search for a zone's nodes. The template `/users/{region}` has one
 * zone per region, and the path selects one. If the path is the template itself, all of them are
 * included.
 */
function topOf(prefix: string, path: string): string {
  if (!prefix.includes(regionTemplate)) return prefix;
  const parts = path.split("/").slice(0, prefix.split("/").length);
  const place = parts.indexOf(regionTemplate);
  return (place === -1 ? parts : parts.slice(0, place)).join("/") || "/";
}

/**
 * Hashes a node that the zone table requires. Its sequence counter may be higher in a mirror, which
 * also counts the roots of nested zones.
 */
function hashOfRoot(node: Znode): Hash {
  const hash = newHash();
  hashText(hash, node.path);
  hashBytes(hash, node.data);
  for (const number of [node.mzxid, node.pzxid, node.version, node.cversion, node.aversion]) {
    hashNumber(hash, number);
  }
  finishHash(hash);
  return hash;
}
