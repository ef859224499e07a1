import { joinPath } from "@meridian/zones";
import type { SortedNodes } from "../nodes/siblings.ts";
import type { Znode } from "../nodes/znode.ts";
import { linesOfNode, QueueIndex } from "./queue-index.ts";

/** The heap for all indexes of a tree, which suffices for about 48,000 contenders. */
const indexesBytesMax = 32 * 1024 * 1024;
/** Minimum number of children for an index. A shorter queue is hardly longer than its excerpt. */
const indexedMin = 8;
/** Maximum number of a caller's places in an excerpt. */
const placesMax = 16;

/** Finds znodes by path. */
interface Nodes {
  get(path: string): Znode | undefined;
}

/**
 * Finds a contender's place, its blocker and the holder without a walk of the queue. A queue gets
 * its index when it is first asked for, so indexes are no part of the replicated state.
 */
export class LockQueues {
  /** Estimated heap of all indexes. While it is 0, `note` need not be called. */
  bytes = 0;
  readonly #nodes: Nodes;
  /** The least recently read comes first. */
  readonly #indexes = new Map<SortedNodes<Znode>, QueueIndex>();

  constructor(nodes: Nodes) {
    this.#nodes = nodes;
  }

  /** Whether a znode contends for the lock at its parent. */
  contends(path: string): boolean {
    const node = this.#nodes.get(path);
    return node !== undefined && linesOfNode(node).length > 0;
  }

  /**
   * The sorted names of the contenders that `LockQueue` needs for a newcomer, and for the places
   * with a prefix, unless that is "". Returns undefined if the caller must list all contenders.
   */
  excerpt(path: string, namePrefix: string): readonly string[] | undefined {
    const children = this.#nodes.get(path)?.children;
    if (children === undefined || children.size < indexedMin) return undefined;
    const places: Znode[] = [];
    if (namePrefix !== "") {
      const from = joinPath(path, namePrefix);
      children.visit(from, (node) => node.path.startsWith(from) && places.push(node) <= placesMax);
    }
    if (places.length > placesMax) return undefined;
    const index = this.#take(children) ?? new QueueIndex(children, indexesBytesMax);
    index.refresh();
    this.#indexes.set(children, index);
    this.#grow(index.bytes);
    return index.isWhole ? index.around(places) : undefined;
  }

  /** Must be called after a znode is added, and before it is changed or removed. */
  note({ parent, path }: Znode): void {
    const children = parent?.children;
    const index = children && this.#indexes.get(children);
    if (children === undefined || index === undefined) return;
    const before = index.bytes;
    index.note(path);
    this.#grow(index.bytes - before);
    // By now a new index costs no more than this one's changes. That includes an emptied queue.
    if (index.changes >= children.size) this.#take(children);
  }

  #take(children: SortedNodes<Znode>): QueueIndex | undefined {
    const index = this.#indexes.get(children);
    this.#indexes.delete(children);
    this.bytes -= index?.bytes ?? 0;
    return index;
  }

  #grow(bytes: number): void {
    this.bytes += bytes;
    if (this.bytes <= indexesBytesMax) return;
    for (const children of this.#indexes.keys()) {
      this.#take(children);
      if (this.bytes <= indexesBytesMax) return;
    }
  }
}
