import {
  isUncovered,
  isWithin,
  type Ownership,
  type Placement,
  zonesPath,
  type ZoneTable,
} from "@meridian/zones";
import type { Position } from "../change.ts";
import { Holding } from "../groups/holding.ts";
import { changedPrefixes } from "../zones/changed-prefixes.ts";

/** A path's change of owner. */
export interface Handover {
  /** The previous owner; undefined if it may have been any cluster. */
  readonly from: string | undefined;
  /** The first position of the next owner that reflects the writes of the previous one. */
  readonly at: Position;
  /** The index up to which this tree had followed the previous owner; 0 if that is not known. */
  readonly followed: number;
  /** Whether the data came along. Otherwise `at` is where this tree stood at the new table. */
  readonly isMove?: boolean;
}

/** A replaced zone table, and the tree's positions when it was replaced. */
interface Replaced {
  readonly zones: ZoneTable;
  readonly positions: readonly Position[];
}

/** A zone table, and the tree's positions between which it was in force. */
export interface Period {
  readonly zones: ZoneTable;
  readonly since: (cluster: string) => Position;
  readonly until: (cluster: string) => Position;
}

/** A zone in which watchers have missed the writes of a whole stay at one home. */
interface Unseen {
  readonly path: string;
}

/** The start of a time in which a tree did not store a zone. */
interface Drop {
  /** The local index. */
  readonly index: number;
  /** The index of the drop before this one; 0 if there was none. */
  readonly earlier: number;
  /** The placement with which this tree gave the zone away, if its history has all before that. */
  readonly release: Placement | undefined;
}

/** The part of a tree's state that handovers depend on. */
interface Zoned {
  readonly cluster: string;
  readonly zones: ZoneTable;
  readonly holding: Holding;
  /** Undefined on a member. */
  readonly edgeRegion: string | undefined;
}

/** Number of replaced tables kept. Each reader that resumes may look its path up in all of them. */
const replacedMax = 32;

/**
 * The changes of owner within the history. A zone's entry names only its last home, and none once
 * it has rejoined its template, so a reader that resumes needs the earlier tables.
 */
export class Handovers {
  readonly #tree: Zoned;
  /** Newest first. */
  #replaced: Replaced[] = [];
  /** The positions before which the owners are not known. */
  #start: readonly Position[] = [];
  /** The positions since which placements have recorded every change, and the epoch at them. */
  #placed: { readonly since: readonly Position[]; readonly epoch: number } = {
    since: [],
    epoch: 0,
  };
  /** On an edge, the clusters that its region may be copying anew. Its own cursors never rewind. */
  readonly #awaited = new Set<string>();
  /** When this tree last ceased to store a zone, by the zone's root. */
  readonly #dropped = new Map<string, Drop>();
  /** The zones that have left a new home of which this tree had no copy yet. */
  unseen: readonly Unseen[] = [];

  constructor(tree: Zoned) {
    this.#tree = tree;
  }

  /** Forgets the handovers before these positions. */
  reset(positions: readonly Position[]): void {
    this.#replaced = [];
    this.#dropped.clear();
    this.#start = positions;
    this.#placed = { since: positions, epoch: this.#tree.zones.placements.epoch };
  }

  /** Records that the tree has replaced a table at these positions. */
  note(zones: ZoneTable, positions: readonly Position[]): void {
    if (changedPrefixes(zones, this.#tree.zones).length === 0) return;
    this.#replaced.unshift({ zones, positions });
    const [dropped] = this.#replaced.splice(replacedMax);
    if (dropped !== undefined) this.#forget(dropped);
    const isListed = ({ path }: Unseen): boolean => zones.ownership(path).zone.prefix === path;
    for (const { prefix: path, home, moved } of zones.zones) {
      const hasLeft = moved !== undefined && this.#tree.zones.ownership(path).cluster !== home;
      if (!hasLeft || !this.awaitsCopy(positionIn(positions, home))) continue;
      if (!new Holding(zones, this.#tree.holding).has(path)) continue;
      this.unseen = [...this.unseen.filter((it) => it.path !== path && isListed(it)), { path }];
    }
    if (this.#tree.edgeRegion === undefined) return;
    for (const { prefix, home, moved } of this.#tree.zones.zones) {
      // A region never copies itself.
      if (moved === undefined || home === this.#tree.cluster) continue;
      if (zones.ownership(prefix).cluster !== home) this.#awaited.add(home);
    }
  }

  #forget({ zones, positions }: Replaced): void {
    this.#start = positions;
    const next = this.#oldest;
    const [was, is] = [zones, next].map((it) => it.ownership(zonesPath).cluster);
    const { epoch } = next.placements;
    // After a restore, or with another keeper of the table, the epochs are of another history.
    if (epoch <= zones.placements.epoch || was !== is) this.#placed = { since: positions, epoch };
  }

  get #oldest(): ZoneTable {
    return this.#replaced.at(-1)?.zones ?? this.#tree.zones;
  }

  /** Records that the tree has ceased to store a zone at a local index. */
  noteDrop(root: string, index: number, release: Placement | undefined): void {
    this.#dropped.set(root, { index, earlier: this.#dropped.get(root)?.index ?? 0, release });
  }

  /** Records that the tree stores a zone again. */
  noteReturn(root: string, before: ZoneTable): void {
    if (!this.returnsUnwritten(root, before)) return;
    const { earlier = 0 } = this.#dropped.get(root) ?? {};
    this.#dropped.set(root, { index: earlier, earlier, release: undefined });
  }

  /**
   * Whether a zone left empty for one other owner, and comes back with the same numbers. Then it
   * was not written, and the history omits nothing. Holds only until `noteReturn`.
   */
  returnsUnwritten(root: string, before: ZoneTable): boolean {
    const { release } = this.#dropped.get(root) ?? {};
    const { acquired, roots } = this.#tree.zones.placementAt(root) ?? {};
    if (release?.roots === undefined || before.epochOf(root) !== release.epoch) return false;
    if (!before.ownership(root).cluster || acquired !== before.placements.epoch + 1) return false;
    return JSON.stringify(roots) === JSON.stringify(release.roots);
  }

  /** Whether the history after a local index omits writes at a path, or by default below it. */
  wasDropped(path: string, afterIndex: number, isRecursive: boolean = true): boolean {
    return [...this.#dropped].some(([root, { index }]) => {
      return index > afterIndex && (isWithin(path, root) || (isRecursive && isWithin(root, path)));
    });
  }

  /** Records a cursor of the region that an edge follows. */
  onUpstream({ cluster, index }: Position): void {
    if (index === 0) this.#awaited.add(cluster);
    else this.#awaited.delete(cluster);
  }

  /** Whether a cursor's cluster may own data that reaches this tree only with a new copy. */
  awaitsCopy({ cluster, index }: Position): boolean {
    return index === 0 || this.#awaited.has(cluster);
  }

  /** Yields a path's handovers, newest first. The last one stands for all that are not known. */
  *of(path: string): Generator<Handover, undefined> {
    let now = this.#tree.zones.ownership(path);
    for (const { zones, positions } of this.#replaced) {
      const old = zones.ownership(path);
      if (now.cluster === undefined || isUncovered(old)) return;
      if (old.cluster !== now.cluster) {
        const at = positionIn(positions, now.cluster);
        const { from, since = 0 } = now.zone.moved ?? {};
        const isMove = from !== undefined && from === old.cluster;
        const { index: followed } = positionIn(positions, old.cluster ?? "");
        yield {
          from: old.cluster,
          at: isMove ? { ...at, index: since + 1 } : at,
          followed,
          isMove,
        };
      }
      now = old;
    }
    if (now.cluster === undefined) return;
    // The forgotten tables may have changed only other zones.
    const isUnchanged = (this.#oldest.placementAt(path)?.epoch ?? 0) <= this.#placed.epoch;
    const at = positionIn(isUnchanged ? this.#placed.since : this.#start, now.cluster);
    yield { from: undefined, at: notBeforeMove(at, now), followed: 0 };
  }

  /** The last owner of an eventual path, and the tree's positions when it ceased to be that. */
  sharingOf(path: string): { readonly from: string; readonly at: readonly Position[] } | undefined {
    for (const { zones, positions } of this.#replaced) {
      const old = zones.ownership(path);
      if (isUncovered(old)) break;
      if (old.cluster !== undefined) return { from: old.cluster, at: positions };
    }
    return undefined;
  }

  /**
   * The tables within the history, newest first. `now` are the tree's positions. Empty on an edge
   * and under the tables of earlier releases, where nothing records what a copy has hidden.
   */
  periods(now: readonly Position[]): readonly Period[] {
    if (this.#tree.edgeRegion !== undefined || this.#tree.zones.placements.epoch === 0) return [];
    const all = [{ zones: this.#tree.zones, positions: now }, ...this.#replaced];
    return all.map(({ zones, positions }, place) => {
      const previous = all[place + 1];
      const since = (cluster: string): Position => {
        const at = positionIn(previous?.positions ?? this.#start, cluster);
        // The tree's own position already counted the entry that brought the table.
        return previous && cluster === this.#tree.cluster ? { ...at, index: at.index - 1 } : at;
      };
      return { zones, since, until: (cluster) => positionIn(positions, cluster) };
    });
  }

  /** An index of its owner's log by which a path had last changed hands; 0 if it never has. */
  arrivalOf(path: string): number {
    const { moved, fence } = this.#tree.zones.ownership(path).zone;
    if (moved !== undefined) return moved.since;
    const { from, at } = this.of(path).next().value ?? {};
    return (from ?? fence) === undefined ? 0 : (at?.index ?? 0);
  }
}

function positionIn(positions: readonly Position[], cluster: string): Position {
  return positions.find((at) => at.cluster === cluster) ?? { cluster, incarnation: 1, index: 0 };
}

/** A mirror may be behind a move that its table records. After a restore, `since` means nothing. */
function notBeforeMove(at: Position, { zone: { moved } }: Ownership): Position {
  if (moved === undefined || at.incarnation > 1) return at;
  return { ...at, index: Math.max(at.index, moved.since + 1) };
}
