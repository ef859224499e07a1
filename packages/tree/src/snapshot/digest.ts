import type { Position } from "../change.ts";
import {
  addHash,
  finishHash,
  type Hash,
  hashNumber,
  hashText,
  hexOf,
  newHash,
} from "../nodes/hash.ts";
import type { State } from "../state.ts";

/** Digest of everything that a snapshot contains. It is equal on all replicas at the same index. */
export function digestOf(state: State): string {
  return withoutNodes(state)(state.nodes.hash());
}

/** A digest, and whether a node has changed in memory although no command has touched it. */
export interface CheckedDigest {
  readonly digest: string;
  readonly isDamaged: boolean;
}

/** See `Tree.beginDigest`. */
export function beginDigest(state: State, renewed: number): () => CheckedDigest | undefined {
  const finish = withoutNodes(state);
  const step = state.nodes.freezeHash(renewed);
  return () => {
    const nodes = step();
    return nodes && { digest: finish(nodes.sum), isDamaged: nodes.isDamaged };
  };
}

/** Hashes all but the nodes. The result makes the digest of this moment from the nodes' hash. */
function withoutNodes(state: State): (ofNodes: Hash) => string {
  const { nodes, sessions, eventual, cursors, cluster, appliedIndex, incarnation } = state;
  const hash = newHash();
  hashText(hash, cluster);
  for (const root of state.leftovers) hashText(hash, root);
  for (const part of [appliedIndex, incarnation, eventual.clock.ms, eventual.clock.counter]) {
    hashNumber(hash, part);
  }
  const quotas = nodes.quotas.hash();
  // The hashes share one sum, so that an empty journal leaves the digest equal to that of older
  // releases, which have no journal.
  const merged = { ...eventual.hash() };
  addHash(merged, state.journal.hash());
  addHash(merged, state.provisional.hash());
  addHash(merged, state.authorities.hash());
  addHash(merged, state.copies.hash());
  addHash(merged, state.lacks.hash());
  addHash(merged, state.requests.hash());
  addHash(merged, state.identities.hash());
  addHash(merged, state.backups.hash());
  for (const incoming of state.stores.incoming.values()) incoming.addTo(merged);
  const parts = [{ ...sessions.hash() }, merged, hashOf(cursors), quotas];
  return (ofNodes) => {
    const whole = { ...hash };
    for (const part of [ofNodes, ...parts]) {
      hashNumber(whole, part.low);
      hashNumber(whole, part.high);
    }
    finishHash(whole);
    return hexOf(whole);
  };
}

function hashOf(cursors: ReadonlyMap<string, Position>): Hash {
  const sum: Hash = { low: 0, high: 0 };
  for (const { cluster, incarnation, index } of cursors.values()) {
    const hash = newHash();
    hashText(hash, cluster);
    hashNumber(hash, incarnation);
    hashNumber(hash, index);
    finishHash(hash);
    addHash(sum, hash);
  }
  return sum;
}
