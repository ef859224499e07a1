import type { Position } from "../../causality/position.ts";
import type { Stat } from "../../operations/receipt.ts";
import type { WatchEvent } from "../../watch/watch.ts";
import type { SubtreeCoverage } from "./subtree-coverage.ts";
import { type CachedNode, parentOf, SubtreeTable } from "./subtree-table.ts";

/** A change to a cached subtree. */
export interface SubtreeChange {
  /**
   * The kind of change. `initial`: the znode existed when the iteration began. `added`, `changed`,
   * `removed`: the znode was created, modified or deleted. `reset`: the watch could not resume, and
   * the subtree was read again. The differences follow, but not the changes in between.
   */
  readonly kind: "initial" | "added" | "changed" | "removed" | "reset";
  /** Path of the znode, or "" for a reset. */
  readonly path: string;
  /** The znode after the change. Undefined for removed znodes and for a reset. */
  readonly node: CachedNode | undefined;
  /** The znode before the change. Undefined for new znodes and for a reset. */
  readonly previous: CachedNode | undefined;
}

/** The state of a cached subtree, to which events are applied. */
export class SubtreeMirror {
  /** Whether one cluster owns the whole subtree, so that positions can be compared. */
  readonly #isOrdered: boolean;
  #table = new SubtreeTable();
  #coverage: SubtreeCoverage | undefined;

  constructor(isOrdered: boolean) {
    this.#isOrdered = isOrdered;
  }

  get table(): SubtreeTable {
    return this.#table;
  }

  /** Returns all nodes as the initial changes for a new iteration. */
  initial(): readonly SubtreeChange[] {
    return byPath([...this.#table.entries()]).map((node) => {
      return { kind: "initial", path: node.path, node, previous: undefined };
    });
  }

  /**
   * Replaces the state with a reloaded one. The returned function computes the differences, which
   * requires a pass over all nodes and is needed only if there are readers.
   */
  replace(
    table: SubtreeTable,
    coverage: SubtreeCoverage,
    isReset: boolean,
  ): () => readonly SubtreeChange[] {
    const before = this.#table;
    this.#table = table;
    this.#coverage = coverage;
    return () => (isReset ? differences(before, table) : this.initial());
  }

  /** Applies an event. Returns the change, if there is one. */
  apply(event: WatchEvent): SubtreeChange | undefined {
    const position = event.position ?? nowhere;
    if (this.#coverage?.covers(event.path, position) === true) return undefined;
    const change =
      event.kind === "deleted"
        ? this.#remove(event.path, position)
        : this.#put(event.path, event.data ?? empty, event.stat, position);
    if (this.#coverage?.passed(position) === true) this.#coverage = undefined;
    return change;
  }

  /**
   * Replaces the state of a node with the result of a read. `found` is undefined if the node does
   * not exist.
   */
  settle(path: string, found: CachedNode | undefined): SubtreeChange | undefined {
    if (found === undefined) return this.#remove(path, nowhere);
    return this.#put(path, found.data, found.stat, nowhere);
  }

  /**
   * Whether an event determines the current state of a node. This is always true if changes are
   * totally ordered. Otherwise the change must causally follow the cached value.
   */
  isCertain({ kind, path, stat }: WatchEvent): boolean {
    if (this.#isOrdered) return true;
    const known = this.#table.get(path)?.stat.vector;
    if (kind !== "changed" || known === undefined || stat === undefined) return false;
    const seen = new Map(stat.vector.map(({ region, counter }) => [region, counter]));
    return known.every(({ region, counter }) => (seen.get(region) ?? 0) >= counter);
  }

  #put(
    path: string,
    data: Uint8Array,
    stat: Stat | undefined,
    position: Position,
  ): SubtreeChange | undefined {
    if (stat === undefined) return undefined;
    const known = this.#table.get(path);
    const previous = this.#table.put(path, data, this.#statOf(path, stat, known));
    const node = this.#table.get(path);
    if (previous === undefined) {
      this.#countChild(path, stat, position);
      return { kind: "added", path, node, previous };
    }
    // The event is a duplicate, as happens when a watch resumes within a transaction.
    if (isSame(previous, data, stat)) return undefined;
    return { kind: "changed", path, node, previous };
  }

  /** Keeps the newer child count, because an event's Stat may be older. */
  #statOf(path: string, stat: Stat, known: CachedNode | undefined): Stat {
    const numChildren = this.#table.childCount(path);
    if (known === undefined || known.stat.czxid !== stat.czxid) {
      return stat.numChildren === numChildren ? stat : { ...stat, numChildren };
    }
    const pzxid = Math.max(known.stat.pzxid, stat.pzxid);
    const cversion = Math.max(known.stat.cversion, stat.cversion);
    return { ...stat, numChildren, pzxid, cversion };
  }

  #remove(path: string, position: Position): SubtreeChange | undefined {
    const previous = this.#table.remove(path);
    if (previous === undefined) return undefined;
    this.#countChild(path, previous.stat, position);
    return { kind: "removed", path, node: undefined, previous };
  }

  /**
   * Updates the child count in the parent's Stat, because an event names only the child. Implicit
   * nodes are an exception: no client wrote them, and they exist only because of the zone table or
   * their descendants.
   */
  #countChild(path: string, { czxid }: Stat, position: Position): void {
    const above = parentOf(path);
    const parent = this.#table.get(above);
    if (parent === undefined) return;
    const { stat, data } = parent;
    const numChildren = this.#table.childCount(above);
    const isCounted = this.#coverage?.coversStat(above, position) === true;
    const isNews = this.#isOrdered && czxid > 0 && position.index > 0 && !isCounted;
    const news = isNews ? { cversion: stat.cversion + 1, pzxid: position.index } : {};
    this.#table.put(above, data, { ...stat, numChildren, ...news });
  }
}

/**
 * The changes that turn one state into the other. Removals come first, children before their
 * parents.
 */
function differences(before: SubtreeTable, after: SubtreeTable): readonly SubtreeChange[] {
  const reset = { kind: "reset", path: "", node: undefined, previous: undefined } as const;
  const changes: SubtreeChange[] = [reset];
  for (const previous of byPath([...before.entries()]).reverse()) {
    const { path } = previous;
    if (after.get(path) !== undefined) continue;
    changes.push({ kind: "removed", path, node: undefined, previous });
  }
  for (const node of byPath([...after.entries()])) {
    const { path } = node;
    const previous = before.get(path);
    if (previous === undefined) changes.push({ kind: "added", path, node, previous });
    else if (!isSame(previous, node.data, node.stat)) {
      changes.push({ kind: "changed", path, node, previous });
    }
  }
  return changes;
}

function isSame(
  { stat: known, data: knownData }: CachedNode,
  data: Uint8Array,
  stat: Stat,
): boolean {
  const isUntouched = known.czxid === stat.czxid && known.mzxid === stat.mzxid;
  if (!isUntouched || known.version !== stat.version) return false;
  return Buffer.compare(knownData, data) === 0;
}

function byPath(nodes: CachedNode[]): CachedNode[] {
  return nodes.sort((a, b) => (a.path < b.path ? -1 : 1));
}

const nowhere: Position = { cluster: "", incarnation: 0, index: 0 };
const empty = new Uint8Array(0);
