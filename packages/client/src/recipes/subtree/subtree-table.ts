import { nameOf } from "@meridian/zones";
import type { Stat } from "../../operations/receipt.ts";
import { textOf } from "../../operations/text.ts";

/** An immutable snapshot of a znode in a cached subtree. Each change produces a new object. */
export class CachedNode {
  readonly path: string;
  /** The znode's data. It is shared between readers and must not be modified. */
  readonly data: Uint8Array;
  readonly stat: Stat;

  constructor(path: string, data: Uint8Array, stat: Stat) {
    this.path = path;
    this.data = data;
    this.stat = stat;
  }

  /**
   * The data as text, including any byte order mark.
   * @throws {MeridianError} UNSUPPORTED for data that is not UTF-8.
   */
  get text(): string {
    return textOf(this.path, this.data);
  }
}

/** The children of one node. */
class Names {
  readonly set = new Set<string>();
  /** The names in order, sorted on first use. */
  sorted: readonly string[] | undefined;
}

/** Approximate memory overhead per node, excluding its path and data. */
const nodeBytes = 560;
const noNames: readonly string[] = Object.freeze([]);

/** The nodes of a cached subtree by path, and the names of their children. */
export class SubtreeTable {
  readonly #nodes = new Map<string, CachedNode>();
  readonly #names = new Map<string, Names>();
  #bytes = 0;

  /** Number of nodes. */
  get size(): number {
    return this.#nodes.size;
  }

  /** Approximate memory use in bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  get(path: string): CachedNode | undefined {
    return this.#nodes.get(path);
  }

  /** Names of the children in UTF-16 code unit order, or undefined if the node does not exist. */
  children(path: string): readonly string[] | undefined {
    const names = this.#names.get(path);
    if (names === undefined) return this.#nodes.has(path) ? noNames : undefined;
    names.sorted ??= Object.freeze([...names.set].sort());
    return names.sorted;
  }

  /** All nodes, in no particular order. */
  entries(): IterableIterator<CachedNode> {
    return this.#nodes.values();
  }

  /** Adds or replaces a node. Returns the previous one. */
  put(path: string, data: Uint8Array, stat: Stat): CachedNode | undefined {
    const before = this.#nodes.get(path);
    if (before === undefined) this.#addName(path);
    else this.#bytes -= sizeOf(before);
    const node = new CachedNode(path, data, stat);
    this.#nodes.set(path, node);
    this.#bytes += sizeOf(node);
    return before;
  }

  /** Removes a node and returns it. */
  remove(path: string): CachedNode | undefined {
    const node = this.#nodes.get(path);
    if (node === undefined) return undefined;
    this.#nodes.delete(path);
    this.#bytes -= sizeOf(node);
    this.#removeName(path);
    return node;
  }

  /** Number of children in the table. */
  childCount(path: string): number {
    return this.#names.get(path)?.set.size ?? 0;
  }

  #addName(path: string): void {
    const above = parentOf(path);
    let names = this.#names.get(above);
    if (names === undefined) {
      names = new Names();
      this.#names.set(above, names);
    }
    names.set.add(nameOf(path));
    names.sorted = undefined;
  }

  #removeName(path: string): void {
    const above = parentOf(path);
    const names = this.#names.get(above);
    if (names === undefined) return;
    names.set.delete(nameOf(path));
    names.sorted = undefined;
    if (names.set.size === 0) this.#names.delete(above);
  }
}

/** Path of the parent; "" for the root. */
export function parentOf(path: string): string {
  if (path === "/") return "";
  const slash = path.lastIndexOf("/");
  return slash <= 0 ? "/" : path.slice(0, slash);
}

function sizeOf({ path, data }: CachedNode): number {
  return nodeBytes + path.length + data.byteLength;
}
