import { regionTemplate, type ZoneTable } from "@meridian/zones";
import { visitBelow } from "../nodes/subtree-walk.ts";
import {
  addHash,
  finishHash,
  type Hash,
  hashBytes,
  hashNumber,
  hashText,
  hexOf,
  newHash,
} from "../nodes/hash.ts";
import type { Znode } from "../nodes/znode.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import type { SessionTable } from "../sessions/session-table.ts";

/** The part of a cluster's state that the digest of a zone reads. */
export interface DigestedState {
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
 * Summarizes the contents of the zone that contains a path, excluding nested zones. It visits every
 * node but reads the data of only a few, because node hashes are cached.
 */
export function digestZone(state: DigestedState, path: string): ZoneDigest {
  const { zones, nodes, fixed, sessions } = state;
  const { zone } = zones.ownership(path);
  nodes.hash();
  const sum: Hash = { low: 0, high: 0 };
  const found = { nodes: 0, bytes: 0, ephemerals: 0, strangers: 0 };
  const visit = (node: Znode): boolean => {
    if (zones.ownership(node.path).zone === zone) {
      addHash(sum, fixed.has(node.path) ? hashOfRoot(node) : hashKept(node));
      found.nodes += 1;
      found.bytes += node.dataLength;
      if (node.owner !== undefined) {
        found.ephemerals += 1;
        if (sessions.get(node.owner) === undefined) found.strangers += 1;
      }
    }
    return true;
  };
  const root = nodes.get(topOf(zone.prefix, path));
  if (root !== undefined && visit(root)) visitBelow(root, visit);
  return { digest: hexOf(sum), ...found };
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

function hashKept({ hashLow: low, hashHigh: high }: Znode): Hash {
  return { low, high };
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
