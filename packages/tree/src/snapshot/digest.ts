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
  const { nodes, sessions, eventual, cursors, cluster, appliedIndex, incarnation } = state;
  const hash = newHash();
  hashText(hash, cluster);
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
  for (const incoming of state.stores.incoming.values()) incoming.addTo(merged);
  for (const part of [nodes.hash(), sessions.hash(), merged, hashOf(cursors), quotas]) {
    hashNumber(hash, part.low);
    hashNumber(hash, part.high);
  }
  finishHash(hash);
  return hexOf(hash);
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
