import { addHash, type Hash, subtractHash } from "./hash.ts";
import { visitAfter } from "./subtree-walk.ts";
import type { Znode } from "./znode.ts";

/** Running totals of some nodes, so that a large zone can be compared without walking it again. */
export class NodeTally {
  readonly sum: Hash = { low: 0, high: 0 };
  /** The sum of the nodes' own hashes, without `rehash`. */
  readonly ownSum: Hash = { low: 0, high: 0 };
  nodes = 0;
  bytes = 0;
  /** The nodes that the first count has visited, which is what another would cost. */
  visited = 0;
  /** Changes of any node since the totals were last read. */
  unread = 0;
  readonly includes: (path: string) => boolean;
  readonly #rehash: (node: Znode) => Hash | undefined;
  readonly #rehashed = new Map<Znode, Hash>();
  /** Until the first count ends: the nodes that are counted, and the last path that was visited. */
  #walk: { readonly counted: Set<Znode>; path?: string } | undefined = { counted: new Set() };

  /** `rehash` gives the hash with which a node counts, if that is not its own. */
  constructor(includes: (path: string) => boolean, rehash: (node: Znode) => Hash | undefined) {
    this.includes = includes;
    this.#rehash = rehash;
  }

  /** Whether the first count has yet to end. */
  get isCounting(): boolean {
    return this.#walk !== undefined;
  }

  /**
   * Continues the first count of the nodes at and below `top`, and returns whether it has ended.
   * Nodes may change between two calls. One with an outdated hash is added when it is hashed.
   */
  count(top: Znode | undefined, nodesMax: number): boolean {
    const walk = this.#walk;
    const end = this.visited + nodesMax;
    if (walk === undefined) return true;
    const visit = (node: Znode): boolean => {
      if (node.checksum !== undefined) this.add(node);
      walk.path = node.path;
      return (this.visited += 1) < end;
    };
    if (top !== undefined && walk.path === undefined) visit(top);
    if (top === undefined || visitAfter(top, walk.path ?? top.path, visit)) this.#walk = undefined;
    return this.#walk === undefined;
  }

  /** Counts a node whose hash is current. */
  add(node: Znode): void {
    if (!this.includes(node.path) || this.#walk?.counted.has(node) === true) return;
    this.#walk?.counted.add(node);
    const hash = this.#rehash(node);
    if (hash !== undefined) this.#rehashed.set(node, hash);
    addHash(this.sum, hash ?? ownHash(node));
    addHash(this.ownSum, ownHash(node));
    this.nodes += 1;
    this.bytes += node.dataLength;
  }

  /** Undoes `add`, before the node changes. */
  subtract(node: Znode): void {
    if (!this.includes(node.path) || this.#walk?.counted.delete(node) === false) return;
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
