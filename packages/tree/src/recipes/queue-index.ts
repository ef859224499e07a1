import { subqueuesOf, nameOf, type QueueChild, type Subqueue, rankIn } from "@meridian/zones";
import { SortedNodes } from "../nodes/siblings.ts";
import type { Znode } from "../nodes/znode.ts";

/** A contender in one subqueue. Its rank is called `path` because `SortedNodes` sorts by that. */
interface Entry {
  readonly path: string;
  readonly subqueue: Subqueue;
  readonly name: string;
}

/** Estimated heap of an empty index. */
const indexBytes = 2_048;
/** Estimated heap of an entry or a noted change, apart from its text. */
const entryBytes = 200;
/** Ranks begin with a digit. */
const lastRank = "~";

/** The contenders among one znode's children, in the order of each subqueue. */
export class QueueIndex {
  /** Estimated heap. */
  bytes: number = indexBytes;
  /** Whether the index has all contenders. One that has outgrown its memory has none. */
  isWhole = true;
  /** Number of changes to children that the index does not reflect. */
  changes = 0;
  readonly #children: SortedNodes<Znode>;
  readonly #bytesMax: number;
  readonly #subqueues = new Map<Subqueue, SortedNodes<Entry>>();
  readonly #entries = new Map<string, readonly Entry[]>();
  readonly #changed: string[] = [];

  constructor(children: SortedNodes<Znode>, bytesMax: number) {
    this.#children = children;
    this.#bytesMax = bytesMax;
    children.visit(undefined, (node) => {
      this.#add(node);
      return this.isWhole;
    });
  }

  /** Records that a child is about to change, or has been added. */
  note(path: string): void {
    this.changes += 1;
    if (!this.isWhole) return;
    this.#changed.push(path);
    this.bytes += bytesOf(path);
  }

  /** Sorts the changed children in. */
  refresh(): void {
    for (let path = this.#changed.pop(); path !== undefined; path = this.#changed.pop()) {
      this.changes -= 1;
      this.bytes -= bytesOf(path);
      for (const entry of this.#entries.get(path) ?? []) {
        this.#subqueues.get(entry.subqueue)?.remove(entry);
        this.bytes -= bytesOf(entry.path);
      }
      this.#entries.delete(path);
      const node = this.#children.get(path);
      if (node !== undefined) this.#add(node);
    }
  }

  /** Names some places, the contenders just ahead of them, and each subqueue's ends. */
  around(places: readonly Znode[]): readonly string[] {
    const own = places.filter(({ path }) => this.#entries.has(path)).map(childOf);
    const names = new Set(own.map(({ name }) => name));
    for (const [subqueue, entries] of this.#subqueues) {
      const ranks = [lastRank, ...own.map((place) => rankIn(subqueue, place))];
      for (const entry of [entries.first, ...ranks.map((rank) => entries.before(rank))]) {
        if (entry !== undefined) names.add(entry.name);
      }
    }
    return [...names].sort();
  }

  #add(node: Znode): void {
    const subqueues = linesOfNode(node);
    if (subqueues.length === 0) return;
    const child = childOf(node);
    const entries = subqueues.map((subqueue) => ({
      path: rankIn(subqueue, child),
      subqueue,
      name: child.name,
    }));
    this.#entries.set(node.path, entries);
    for (const entry of entries) {
      const subqueue = this.#subqueues.get(entry.subqueue) ?? new SortedNodes<Entry>();
      subqueue.add(entry);
      this.#subqueues.set(entry.subqueue, subqueue);
      this.bytes += bytesOf(entry.path);
    }
    if (this.bytes <= this.#bytesMax) return;
    this.#subqueues.clear();
    this.#entries.clear();
    this.isWhole = false;
    this.bytes = indexBytes;
    this.#changed.length = 0;
  }
}

/** The subqueues of a znode. It is sealed if its access control list permits nothing. */
export function linesOfNode(node: Znode): readonly Subqueue[] {
  const isSealed = node.acl?.every(({ permissions }) => permissions === 0) === true;
  return node.owner === undefined && !isSealed ? [] : subqueuesOf(childOf(node), isSealed);
}

function childOf(node: Znode): QueueChild {
  return { name: nameOf(node.path), stat: node.stat() };
}

function bytesOf(text: string): number {
  return entryBytes + 2 * text.length;
}
