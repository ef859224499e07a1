import {
  compactionMark,
  hasKey,
  indexUpTo,
  joinPath,
  type KeyRange,
  shownAt,
  type Value,
  type ValueOperation,
} from "@meridian/tree";
import { refusal } from "../protocol/status.ts";
import { PastKeys } from "./past-keys.ts";
import type { KeyPlace } from "./present-keys.ts";

/** Maximum number of ranges cached for their next page. */
const pagedMax = 32;
/** Maximum number of changed keys in the cached ranges, apart from the last two. */
const changedMax = 50_000;

/**
 * The revisions of a door. Internally, revisions are log indexes, and the history holds the state
 * at each index. Requests and responses use the numbers that `shown` returns.
 */
export class Revisions {
  readonly #place: KeyPlace;
  /** Path of the znode that stores the last compacted revision. No key maps to it. */
  readonly #compactedPath: string;
  /** Path of the znode with the index, revision and compaction that the last compaction found. */
  readonly #foundPath: string;
  /** Ranges cached for their next page, least recently used first. */
  #paged: PastKeys[] = [];
  /** The tree whose values `#paged` refers to. Those end when a snapshot replaces it. */
  #pagedTree: WeakRef<object> | undefined;

  constructor(place: KeyPlace) {
    this.#place = place;
    this.#compactedPath = joinPath(place.root, compactionMark);
    this.#foundPath = joinPath(place.root, "%!compacted-at");
  }

  /**
   * The store's latest move to this cluster. The index `since` stands for its state at the
   * handover, and nothing earlier can be read.
   */
  get #arrival(): { readonly since: number; readonly revision: number } | undefined {
    const { tree, root } = this.#place;
    if (!tree.holding.zones.hasMoved) return undefined;
    const { prefix, home, moved: { since = 0, revision } = {} } = tree.ownership(root).zone;
    const isOwn = prefix === root && home === tree.cluster && revision !== undefined;
    return isOwn ? { since, revision } : undefined;
  }

  /** A record of the door, unless it holds indexes of a former home. */
  #recordAt(path: string): Value | undefined {
    const value = this.#place.tree.values.get(path);
    return value?.stat.former?.mzxid ? undefined : value;
  }

  /** The applied index. A compaction is also a log entry, but does not consume a revision. */
  get current(): number {
    return this.afterCompaction(this.#place.tree.appliedIndex, false);
  }

  /** The applied index as clients would see it. Unlike a revision, it counts compactions. */
  get position(): number {
    return this.inHeader(this.#place.tree.appliedIndex);
  }

  /** The number for a revision in a header. See `noteLastWrites`. */
  inHeader(revision: number): number {
    const { tree, root } = this.#place;
    return this.shown(Math.min(revision, tree.ranges.lastWriteAt(root) ?? revision));
  }

  /** The revision at the last index of this log or, with `isMirrored`, of the mirrored one. */
  protected afterCompaction(last: number, isMirrored: boolean): number {
    const found = this.#recordAt(this.#foundPath);
    // The zxids of a mirrored znode are indexes of another log.
    if (found?.stat.mzxid !== last || (found.stat.revisions && !isMirrored)) return last;
    if (this.#place.tree.ownership(this.#place.root).zone.strictReads === "local") return last;
    const [index, revision = 0] = textOf(found.data).split(" ").map(Number);
    return index === last - 1 ? revision : last - 1;
  }

  /** Revision of the last compaction; 0 if there was none. */
  get compacted(): number {
    const value = this.#recordAt(this.#compactedPath);
    return value === undefined ? (this.#arrival?.since ?? 0) : Number(textOf(value.data));
  }

  /** Revision of the last compaction that ended before a readable revision; 0 if there is none. */
  compactedBefore(revision: number): number {
    if (revision !== this.compacted) return this.compacted;
    const found = this.#recordAt(this.#foundPath);
    return found === undefined ? 0 : Number(textOf(found.data).split(" ")[2] ?? 0);
  }

  /** Whether a compaction has reached a revision. The first one may be at revision 0. */
  isCompacted(revision: number): boolean {
    if (revision === 0) return this.#place.tree.values.get(this.#compactedPath) !== undefined;
    return revision <= this.compacted;
  }

  /** The oldest revision that can still be read. */
  get first(): number {
    return Math.max(this.compacted, this.#place.tree.values.floorAt(this.#place.root));
  }

  /** Converts a revision to the number that clients see. */
  shown(revision: number): number {
    const shown = shownAt(this.#place.tree.jumps, revision);
    const arrival = this.#arrival;
    return arrival && revision >= arrival.since ? Math.max(shown, arrival.revision + 1) : shown;
  }

  /**
   * The last revision whose client-visible number is at most `shown`. For a future number, the
   * result is valid only until the next revision jump, so it must not be cached.
   */
  upTo(shown: number): number {
    const { tree, root } = this.#place;
    const arrival = this.#arrival;
    const index = indexUpTo(tree.jumps, shown);
    // The present revision of an idle store may be older than the history.
    if (index >= (tree.ranges.lastWriteAt(root) ?? Infinity))
      return Math.max(index, tree.values.floorAt(root));
    if (arrival === undefined) return index;
    return shown < arrival.revision ? -1 : Math.max(index, arrival.since);
  }

  /** Rejects a compacted or future revision; 0 means the current one. @throws {EtcdError} */
  check(shown: number): void {
    if (shown <= 0) return;
    const revision = this.upTo(shown);
    const { current } = this;
    if (revision > current) throw refusal("futureRevision");
    if (revision < current && revision < this.first) throw refusal("compacted");
  }

  /**
   * The operations that compact up to a revision. They fail if another compaction commits first.
   */
  compaction(revision: number): readonly ValueOperation[] {
    const { appliedIndex, values } = this.#place.tree;
    const path = this.#compactedPath;
    const found = `${appliedIndex} ${this.current} ${this.compacted}`;
    return [
      { kind: "expect", path, mzxid: values.get(path)?.stat.mzxid ?? 0 },
      { kind: "put", path, data: Buffer.from(String(revision)), owner: 0 },
      { kind: "put", path: this.#foundPath, data: Buffer.from(found), owner: 0 },
    ];
  }

  /** The keys of a range at a revision, reusing the state of its earlier pages. */
  at(revision: number, range: KeyRange): PastKeys {
    const { tree } = this.#place;
    if (this.#pagedTree?.deref() !== tree) {
      this.#paged = [];
      this.#pagedTree = new WeakRef(tree);
    }
    const known = this.#paged.findLast((keys) => {
      return (
        keys.revision === revision && keys.range.to === range.to && hasKey(keys.range, range.from)
      );
    });
    return known ?? new PastKeys(this.#place, revision, range);
  }

  /** Caches the keys of a range if more pages remain; otherwise evicts them. */
  paged(keys: PastKeys, hasMore: boolean): void {
    if (!hasMore && this.#paged.length === 0) return;
    this.#paged = this.#paged.filter((other) => other !== keys).slice(1 - pagedMax);
    if (hasMore) this.#paged.push(keys);
    let changed = this.#paged.slice(0, -2).reduce((sum, it) => sum + it.changedCount, 0);
    while (changed > changedMax) changed -= this.#paged.shift()?.changedCount ?? changed;
  }
}

function textOf(data: Uint8Array): string {
  return Buffer.from(data).toString();
}
