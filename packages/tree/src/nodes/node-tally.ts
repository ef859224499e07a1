import { addHash, type Hash, subtractHash } from "./hash.ts";
import type { Znode } from "./znode.ts";

/** Running totals of some nodes, so that a large zone can be compared without walking it again. */
export class NodeTally {
  readonly sum: Hash = { low: 0, high: 0 };
  /** The sum of the nodes' own hashes, without `rehash`. */
  readonly ownSum: Hash = { low: 0, high: 0 };
  nodes = 0;
  bytes = 0;
  /** Changes of any node since the totals were last read. */
  unread = 0;
  readonly includes: (path: string) => boolean;
  readonly #rehash: (node: Znode) => Hash | undefined;
  readonly #rehashed = new Map<Znode, Hash>();

  /** `rehash` gives the hash with which a node counts, if that is not its own. */
  constructor(includes: (path: string) => boolean, rehash: (node: Znode) => Hash | undefined) {
    this.includes = includes;
    this.#rehash = rehash;
  }

  /** Counts a node whose hash is current. */
  add(node: Znode): void {
    if (!this.includes(node.path)) return;
    const hash = this.#rehash(node);
    if (hash !== undefined) this.#rehashed.set(node, hash);
    addHash(this.sum, hash ?? ownHash(node));
    addHash(this.ownSum, ownHash(node));
    this.nodes += 1;
    this.bytes += node.dataLength;
  }

  /** Undoes `add`, before the node changes. */
  subtract(node: Znode): void {
    if (!this.includes(node.path)) return;
    subtractHash(this.sum, this.hashOf(node));
    subtractHash(this.ownSum, ownHash(node));
    this.#rehashed.delete(node);
    this.nodes -= 1;
    this.bytes -= node.dataLength;
  }

  /** The hash with which a node has been counted. */
  hashOf(node: Znode): Hash {
    return this.#rehashed.get(node) ?? ownHash(node);
  }
}

/** The cached hash of a node. */
export function ownHash({ hashLow: low, hashHigh: high }: Znode): Hash {
  return { low, high };
}
