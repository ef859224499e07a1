import { invariant } from "../invariant.ts";

/**
 * Maximum number of nodes per chunk. It is small enough that shifting them takes less than a
 * microsecond.
 */
const chunkMax = 256;

/**
 * A sorted collection of nodes, ordered by path in code unit order and stored in chunks. Adding a
 * node, removing one or finding a page takes two binary searches, regardless of size. Siblings
 * share their parent's path, so this is also name order.
 */
export class SortedNodes<N extends { readonly path: string }> {
  readonly #chunks: N[][] = [];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Returns the node with this path, or undefined if there is none. */
  get(path: string): N | undefined {
    const chunk = this.#chunks[this.#chunkOf(path)] ?? [];
    const node = chunk[firstFrom(chunk, path)];
    return node?.path === path ? node : undefined;
  }

  get first(): N | undefined {
    return this.#chunks[0]?.[0];
  }

  /** Returns the last node before a path, or undefined if there is none. */
  before(path: string): N | undefined {
    const place = this.#chunkOf(path);
    const chunk = this.#chunks[place] ?? [];
    return chunk[firstFrom(chunk, path) - 1] ?? this.#chunks[place - 1]?.at(-1);
  }

  /** Adds a node that is not in the collection yet. */
  add(node: N): void {
    this.#size += 1;
    const last = this.#chunks.at(-1);
    // In snapshots and with sequential names, each new node sorts last, so one comparison suffices.
    if (last === undefined || (last.at(-1)?.path ?? "") < node.path) {
      if (last === undefined || last.length >= chunkMax) this.#chunks.push([node]);
      else last.push(node);
      return;
    }
    const place = this.#chunkOf(node.path);
    const chunk = this.#chunks[place] ?? [];
    const at = firstFrom(chunk, node.path);
    if (at === chunk.length && chunk.length >= chunkMax) {
      // Sequential names are only appended, so start a new chunk instead of splitting the full one.
      this.#chunks.splice(place + 1, 0, [node]);
      return;
    }
    chunk.splice(at, 0, node);
    if (chunk.length > chunkMax) this.#chunks.splice(place + 1, 0, chunk.splice(chunkMax / 2));
  }

  /** Removes a node. */
  remove(node: N): void {
    const place = this.#chunkOf(node.path);
    const chunk = this.#chunks[place] ?? [];
    const at = firstFrom(chunk, node.path);
    invariant(chunk[at] === node, `${node.path} is among its siblings`);
    this.#size -= 1;
    chunk.splice(at, 1);
    if (chunk.length === 0) this.#chunks.splice(place, 1);
  }

  /**
   * Visits the nodes in order, starting at `from`, or at the first node if it is undefined. If
   * `visit` returns false, the iteration stops and returns false. The collection must not change
   * during the iteration.
   */
  visit(from: string | undefined, visit: (node: N) => boolean): boolean {
    let place = from === undefined ? 0 : this.#chunkOf(from);
    let at = from === undefined ? 0 : firstFrom(this.#chunks[place] ?? [], from);
    for (; place < this.#chunks.length; place += 1, at = 0) {
      const chunk = this.#chunks[place] ?? [];
      for (; at < chunk.length; at += 1) {
        const node = chunk[at];
        if (node !== undefined && !visit(node)) return false;
      }
    }
    return true;
  }

  /**
   * Returns a copy of the collection, in chunks. This takes a few milliseconds for a million nodes.
   */
  copy(): readonly (readonly N[])[] {
    return this.#chunks.map((chunk) => chunk.slice());
  }

  /** Returns the index of the last chunk that starts at or before a path, or 0 if there is none. */
  #chunkOf(path: string): number {
    let low = 0;
    let high = this.#chunks.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      const first = this.#chunks[middle]?.[0];
      if (first !== undefined && first.path <= path) low = middle;
      else high = middle;
    }
    return low;
  }
}

/** Finds the index of the first node at or after a path, by binary search. */
function firstFrom(chunk: readonly { readonly path: string }[], path: string): number {
  let low = 0;
  let high = chunk.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const node = chunk[middle];
    if (node !== undefined && node.path < path) low = middle + 1;
    else high = middle;
  }
  return low;
}
