import { comparePaths } from "@meridian/zones";
import type { Change } from "../change.ts";
import { damagedData } from "./data-checksum.ts";
import type { HeldNode } from "./plain-node.ts";
import { Znode } from "./znode.ts";
import { heapBytesOf } from "./access-list.ts";
import {
  dataLengthOf,
  readStored,
  type StoredValue,
  UnreadableValueError,
  type ValueStore,
} from "./stored-value.ts";

/** A node with its complete state. */
export interface NodeRecord {
  readonly kind: "node";
  readonly change: Change;
  readonly nextSequence: number;
}

/** Receives nodes one by one. */
export interface NodeSink {
  add(record: NodeRecord): void;
  /**
   * Receives a plain node, which may change after the call. If this returns false, the node is
   * delivered as a record instead.
   */
  addPlain(node: HeldNode): boolean;
  /** Sees each live node before it is delivered. */
  check?(node: Znode): void;
}

/** Nodes that can be visited in tree order. */
export interface NodeWalk {
  readonly valueStore?: ValueStore | undefined;
  readonly digest: { isIntact(node: Znode): boolean };
  /** Visits the nodes after a path. If `visit` returns false, the walk stops and returns false. */
  walk(after: string | undefined, visit: (node: Znode) => boolean): boolean;
}

/** Limits for one read, which ends as soon as any limit is reached. */
export interface SliceBounds {
  readonly recordsMax: number;
  /** Approximate limit on the total size of the data and paths. */
  readonly bytesMax: number;
  /** Maximum number of nodes examined, whether or not they pass the filter. */
  readonly scannedMax: number;
}

/** The nodes in a range of paths. */
export interface NodeSlice {
  /** Records in tree order. */
  readonly records: readonly NodeRecord[];
  /** The path up to which the view has been read. Undefined once all paths have been read. */
  readonly upTo: string | undefined;
}

/**
 * A point-in-time view of all nodes, read in tree order while the tree continues to change. If a
 * node is changed or deleted before the view has read it, the view keeps a copy of its old state,
 * at most one per node.
 */
export class ZnodeView {
  /**
   * The logical time at which the view was opened. Nodes modified since then no longer have the
   * state that the view must show.
   */
  readonly moment: number;
  readonly #nodes: NodeWalk;
  readonly #noteRead: (view: ZnodeView) => void;
  readonly #kept: NodeRecord[] = [];
  /** The stored data of the copies, which a newer snapshot would let go. */
  readonly #held: StoredValue[] = [];
  #release: (() => void) | undefined;
  #after: string | undefined;
  #ended = false;
  #lost = false;

  /** Creates a view. It calls `noteRead` on each read, to signal that it is still in use. */
  constructor(nodes: NodeWalk, moment: number, noteRead: (view: ZnodeView) => void) {
    this.#nodes = nodes;
    this.moment = moment;
    this.#noteRead = noteRead;
  }

  /** Whether the view has been read to its end. */
  get ended(): boolean {
    return this.#ended;
  }

  /** Number of copies held. */
  get keptCount(): number {
    return this.#kept.length;
  }

  /** Copies a node that is about to change for the first time since the view was opened. */
  keep(node: Znode): void {
    if (this.#after !== undefined && comparePaths(node.path, this.#after) <= 0) return;
    push(this.#kept, recordOf(node));
    if (node.stored === undefined || this.#ended) return;
    this.#held.push(node.stored);
    this.#release ??= this.#nodes.valueStore?.hold(this.#held);
  }

  /**
   * Invalidates the view before its reader has finished. The next read throws a `ViewLostError`.
   */
  lose(): void {
    this.#lost = !this.#ended;
    this.end();
  }

  /**
   * Reads the next nodes that pass the filter. The slice is empty only at the end, or if no
   * examined node passes.
   * @throws {ViewLostError} if the view was read too slowly, or a value cannot be read.
   */
  read(bounds: SliceBounds, passes: (path: string) => boolean): NodeSlice {
    const records: NodeRecord[] = [];
    const add = (record: NodeRecord): void => {
      records.push(record.change.stored ? { ...record, change: { ...record.change } } : record);
    };
    // A mirror or a backup would keep the damage for good.
    const check = (node: Znode): void => {
      if (!this.#nodes.digest.isIntact(node)) readStored(damagedData(node));
    };
    try {
      this.pour(bounds, passes, { add, addPlain: () => false, check });
    } catch (cause) {
      if (!(cause instanceof UnreadableValueError)) throw cause;
      this.lose();
      throw new ViewLostError(cause.message);
    }
    return { records, upTo: this.#ended ? undefined : this.#after };
  }

  /** Like `read`, but passes the nodes to a sink one by one. */
  pour(bounds: SliceBounds, passes: (path: string) => boolean, sink: NodeSink): void {
    if (this.#lost) throw new ViewLostError();
    if (this.#ended) return;
    this.#noteRead(this);
    const slice = new Slice(bounds, passes, sink);
    const atEnd =
      this.#nodes.walk(this.#after, (node) => {
        // This may keep a copy of the node, which the next line reads.
        node.update();
        if (!this.#takeKept(slice, node.path) || slice.isFull) return false;
        slice.look(node.path, node.touched < this.moment ? node : undefined);
        return true;
      }) && this.#takeKept(slice, undefined);
    this.#after = slice.upTo ?? this.#after;
    if (atEnd) this.end();
  }

  /** Closes the view and drops any unread copies. */
  end(): void {
    this.#ended = true;
    this.#kept.length = this.#held.length = 0;
    this.#release?.();
  }

  /**
   * Reads the copied nodes up to a path, or all of them if it is undefined. Returns false if the
   * slice is full.
   */
  #takeKept(slice: Slice, upTo: string | undefined): boolean {
    for (let first = this.#kept[0]; first !== undefined; first = this.#kept[0]) {
      const { path } = first.change;
      if (upTo !== undefined && comparePaths(path, upTo) > 0) return true;
      if (slice.isFull) return false;
      const record = first;
      pop(this.#kept);
      slice.look(path, record);
    }
    return true;
  }
}

/**
 * Thrown when a snapshot or seed is read so slowly that the copies of changed nodes exceed their
 * limit.
 */
export class ViewLostError extends Error {
  override readonly name = "ViewLostError";
  constructor(cause: string = "the state changed too much during a slow read") {
    super(`${cause}: start again`);
  }
}

/** A slice that is being filled. */
class Slice {
  upTo: string | undefined;
  readonly #bounds: SliceBounds;
  readonly #passes: (path: string) => boolean;
  readonly #sink: NodeSink;
  #count = 0;
  #scanned = 0;
  #bytes = 0;

  constructor(bounds: SliceBounds, passes: (path: string) => boolean, sink: NodeSink) {
    this.#bounds = bounds;
    this.#passes = passes;
    this.#sink = sink;
  }

  get isFull(): boolean {
    const { recordsMax, bytesMax, scannedMax } = this.#bounds;
    return this.#count >= recordsMax || this.#bytes >= bytesMax || this.#scanned >= scannedMax;
  }

  /**
   * Advances to a path. `found` is the live node or the copy that the view shows at that path. It
   * is undefined if the view has no node there, or has kept a copy instead.
   */
  look(path: string, found: Znode | NodeRecord | undefined): void {
    this.upTo = path;
    this.#scanned += 1;
    if (found === undefined || !this.#passes(path)) return;
    this.#count += 1;
    this.#bytes += 256 + path.length;
    if (!(found instanceof Znode)) {
      this.#bytes += dataLengthOf(found.change) + heapBytesOf(found.change.acl);
      this.#sink.add(found);
      return;
    }
    this.#sink.check?.(found);
    this.#bytes += found.dataLength + heapBytesOf(found.acl);
    if (!found.isPlain || !this.#sink.addPlain(found)) this.#sink.add(recordOf(found));
  }
}

/** Copies the current state of a node. */
function recordOf(node: Znode): NodeRecord {
  return { kind: "node", change: node.unread("created"), nextSequence: node.nextSequence };
}

/** Adds a record to a min-heap ordered by tree order. */
function push(heap: NodeRecord[], record: NodeRecord): void {
  let at = heap.length;
  heap.push(record);
  while (at > 0) {
    const above = (at - 1) >>> 1;
    const other = heap[above];
    if (other === undefined || comparePaths(other.change.path, record.change.path) <= 0) break;
    heap[at] = other;
    at = above;
  }
  heap[at] = record;
}

/** Removes the first record of a heap. */
function pop(heap: NodeRecord[]): void {
  const record = heap.pop();
  if (record === undefined || heap.length === 0) return;
  let at = 0;
  for (;;) {
    let below = at * 2 + 1;
    const left = heap[below];
    if (left === undefined) break;
    const right = heap[below + 1];
    if (right !== undefined && comparePaths(right.change.path, left.change.path) < 0) below += 1;
    const least = heap[below];
    if (least === undefined || comparePaths(record.change.path, least.change.path) <= 0) break;
    heap[at] = least;
    at = below;
  }
  heap[at] = record;
}
