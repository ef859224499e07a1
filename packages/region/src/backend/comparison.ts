import { type Clock, inTurn } from "@meridian/serving";
import { isWithin, type Tree } from "@meridian/tree";
import type { Backend, BackendNode, BackendNote, StoredNote } from "./backend.ts";
import { dataOf, isSame, isTooLong, type OwnNode, ownNode, ownPaths } from "./own-nodes.ts";
import { pathFingerprint, SeenNodes } from "./seen-nodes.ts";

/** The local state that a comparison reads. */
export interface ComparedCluster {
  readonly tree: Tree;
  readonly clock: Clock;
  /** Paths that have changed here since the comparison began. */
  readonly changed: ReadonlySet<string>;
  /** See `BackendLinkOptions`. */
  readonly isFinal: boolean;
}

/** The differences between the tree and the backend. */
export interface Difference {
  /** Paths to write to the backend. */
  readonly ours: readonly string[];
  /** Paths to import from the backend. */
  readonly theirs: readonly string[];
  /** External writes to the backend that are about to be overwritten. */
  readonly lost: readonly BackendNode[];
}

/** How far a backend has caught up with the local log. */
export interface Progress extends Pick<BackendNote, "index" | "revision"> {
  readonly seen: SeenNodes;
  /** See `BackendNote`. */
  readonly refused: readonly string[];
}

/** Maximum paths scanned before yielding to the event loop. */
const sliceMax = 1_000;

/**
 * Compares the backend's contents with the tree. Where they differ, the side that changed since the
 * last sync wins. If that is unknown, the backend's value wins and nothing is deleted.
 */
export class Comparison {
  readonly #backend: Backend;
  readonly #cluster: ComparedCluster;
  /** The checkpoint of the last sync, if it is usable. */
  readonly #known: BackendNote | undefined;
  /** Backend revision at the checkpoint. */
  readonly #revision: number;
  /** Local changes since the checkpoint that the backend has also had. */
  readonly #seen: SeenNodes;
  /** Paths changed locally since the checkpoint, or undefined if the history is unavailable. */
  readonly #since: ReadonlySet<string> | undefined;
  /** Paths that were compared. */
  readonly #compared = new Set<string>();
  /** Fingerprints of the local changes up to the checkpoint that the backend has refused. */
  readonly #refused: ReadonlySet<string>;
  /** Backend nodes that cannot be read. What the backend has below them is unknown. */
  readonly #unreadable: string[] = [];

  constructor(backend: Backend, cluster: ComparedCluster, stored: StoredNote | undefined) {
    const { tree } = cluster;
    this.#backend = backend;
    this.#cluster = cluster;
    const note = stored?.note;
    const isComparable = note !== undefined && note.incarnation === tree.incarnation;
    this.#known = isComparable && note.index > 0 ? note : undefined;
    this.#revision = note?.revision ?? stored?.revision ?? 0;
    this.#seen = SeenNodes.named(isComparable ? note.seen : []);
    this.#refused = new Set(isComparable ? note.refused : []);
    this.#since = this.#known && changedSince(tree, backend, this.#known.index);
  }

  /** The progress that the note must retain until the backend has caught up. */
  get known(): Progress {
    const { index = 0 } = this.#known ?? {};
    return { index, revision: this.#revision, seen: this.#seen, refused: [...this.#refused] };
  }

  /** Compares a batch of backend nodes with the tree. */
  compare(nodes: readonly BackendNode[]): Difference {
    const ours: string[] = [];
    const theirs: string[] = [];
    const lost: BackendNode[] = [];
    for (const node of nodes) {
      const { path } = node;
      this.#compared.add(path);
      const own = ownNode(this.#cluster.tree, this.#backend, path);
      if (node.unreadable !== undefined) {
        this.#unreadable.push(path);
        if (this.#isChanged(path)) ours.push(path);
        continue;
      }
      if (isSame(own, node)) continue;
      if (this.#isOurs(path, own, node)) {
        ours.push(path);
        if (this.#known !== undefined && this.#isNews(node)) lost.push(node);
      } else theirs.push(path);
    }
    return { ours, theirs, lost };
  }

  /**
   * Splits the paths that exist only in the tree into those to write to the backend and those that
   * were deleted from it. Call it after comparing all backend nodes.
   */
  async rest(): Promise<{ readonly ours: readonly string[]; readonly gone: readonly string[] }> {
    const { tree, clock } = this.#cluster;
    const ours: string[] = [];
    const gone: string[] = [];
    let left = sliceMax;
    for (const path of ownPaths(() => tree, this.#backend)) {
      left -= 1;
      if (left === 0) {
        await new Promise<void>((resolve) => inTurn(clock, resolve));
        left = sliceMax;
      }
      if (this.#compared.has(path)) continue;
      const own = ownNode(tree, this.#backend, path);
      if (own === undefined) continue;
      if (this.#unreadable.some((top) => isWithin(path, top))) {
        if (this.#isChanged(path)) ours.push(path);
      } else if (this.#isOurs(path, own, undefined)) ours.push(path);
      else gone.push(path);
    }
    return { ours, gone };
  }

  /** Whether the local node wins over a differing backend node. */
  #isOurs(path: string, own: OwnNode | undefined, theirs: BackendNode | undefined): boolean {
    const { changed, isFinal } = this.#cluster;
    if (changed.has(path)) return true;
    // The backend had this node too, so what it has now is newer.
    if (this.#seen.has({ path, data: own && dataOf(own) })) return false;
    // A refused change never reached the backend, even if the checkpoint covers it.
    const isNews = theirs !== undefined && this.#isNews(theirs);
    if ((isTooLong(this.#backend, own) || this.#wasRefused(path)) && !isNews) return true;
    if (this.#known === undefined) return theirs === undefined;
    // The backend's write was acknowledged and the local write was not, so the backend wins.
    if (isFinal && isNews) return false;
    if (own === undefined || this.#since !== undefined) return this.#since?.has(path) === true;
    return own.mzxid > this.#known.index;
  }

  /** Whether the local node is known to have a change that the backend lacks. */
  #isChanged(path: string): boolean {
    if (this.#cluster.changed.has(path) || this.#wasRefused(path)) return true;
    const own = ownNode(this.#cluster.tree, this.#backend, path);
    if (this.#seen.has({ path, data: own && dataOf(own) })) return false;
    return this.#since?.has(path) === true;
  }

  #wasRefused(path: string): boolean {
    return this.#refused.size > 0 && this.#refused.has(pathFingerprint(path));
  }

  /** Whether an external client has written a backend node since the last sync. */
  #isNews(node: BackendNode): boolean {
    return node.revision > this.#revision && !this.#seen.has(node);
  }
}

/** Paths that changed after an index; undefined: the history does not reach back so far. */
function changedSince(
  tree: Tree,
  backend: Backend,
  index: number,
): ReadonlySet<string> | undefined {
  const paths = new Set<string>();
  let from = index;
  for (;;) {
    const read = tree.changesSince(from);
    if (read.outcome !== "continue") return undefined;
    for (const { transaction } of read.transactions) {
      for (const { path } of transaction.changes) if (backend.holds(path)) paths.add(path);
    }
    const last = read.transactions.at(-1);
    if (read.next === undefined || last === undefined) return paths;
    from = last.index;
  }
}
