import { comparePaths, overlap, type ZoneTable } from "@meridian/zones";
import type { Position } from "../change.ts";
import { addHash, finishHash, type Hash, hashText, newHash } from "../nodes/hash.ts";

/** A range that a cluster stores, and has yet to copy from a cluster that writes it. */
export interface Lack {
  readonly prefix: string;
  readonly origin: string;
  /** The last path that has arrived, in tree order; empty if none has. */
  readonly afterPath: string;
  readonly nodes: number;
  /** Whether the range is eventual and new here, and the origin has had it before. */
  readonly isFirst: boolean;
}

/** A range whose history omits changes of one cluster, up to a position of that cluster. */
export interface Gap {
  readonly prefix: string;
  readonly until: Position;
  /** A position of an earlier home at which the range had the same state. */
  readonly unless?: Position;
  /** The local index from which the range was no longer lacking; 0 if it never was. */
  readonly index: number;
  readonly timeMs: number;
}

/** The part of a tree's state that lacks depend on. */
interface Zoned {
  readonly appliedIndex: number;
  readonly zones: ZoneTable;
  readonly history: { raise(position: Position): void };
}

/** Number of gaps kept. The whole history of an older gap's cluster ends with it. */
const gapsMax = 1_000;

/**
 * The ranges that a mirror lacks. The cursor in their origin goes on, so that its other zones stay
 * current. An owned range is unreadable until its copy ends; an eventual one until the first.
 */
export class Lacks {
  /** The array is replaced with each change. */
  all: readonly Lack[] = [];
  /** Gaps concern only the history, so snapshots leave them out. */
  #gaps: readonly Gap[] = [];
  readonly #tree: Zoned;
  readonly #onUse: () => void;

  /** `onUse` is called before any range becomes unreadable. */
  constructor(tree: Zoned, onUse: () => void) {
    this.#tree = tree;
    this.#onUse = onUse;
  }

  /** Replaces the list. */
  set(all: readonly Lack[]): void {
    if (all.length > 0) this.#onUse();
    this.all = all;
  }

  /** Ends the lacks of ranges that are now as they were at a position of their origin. */
  end(ended: readonly Lack[], until: Position, timeMs: number): void {
    if (ended.length === 0) return;
    const copied = ended.filter((lack) => this.#isUnreadable(lack)).map(({ prefix }) => prefix);
    const others = this.all.filter((lack) => !ended.includes(lack));
    this.all = others.map((it) => (copied.includes(it.prefix) ? { ...it, isFirst: false } : it));
    for (const prefix of copied)
      this.noteGap({ prefix, until, index: this.#tree.appliedIndex, timeMs });
  }

  /** Records that a range's history lacks changes. */
  noteGap(gap: Gap): void {
    const isOther = ({ prefix, until, index }: Gap): boolean =>
      prefix !== gap.prefix || until.cluster !== gap.until.cluster || index > gap.index;
    const gaps = [...this.#gaps.filter(isOther), gap];
    for (const dropped of gaps.splice(0, gaps.length - gapsMax)) {
      this.#tree.history.raise(dropped.until);
    }
    this.#gaps = gaps;
    this.#onUse();
  }

  /** Whether a range is eventual. */
  isMerged({ prefix }: Pick<Lack, "prefix">): boolean {
    return this.#tree.zones.ownership(prefix).cluster === undefined;
  }

  /** Whether the state of a mirrored path comes with a later part, so that its changes are void. */
  awaits(path: string): boolean {
    return this.all.some(({ prefix, afterPath }) => {
      return comparePaths(path, afterPath) > 0 && this.#tree.zones.isInRange(prefix, path);
    });
  }

  /** The lack that makes a path unreadable, or with `isDeep` one below it. */
  at(path: string, isDeep: boolean): Lack | undefined {
    return this.all.find((it) => this.#meets(it.prefix, path, isDeep) && this.#isUnreadable(it));
  }

  /** The origin for which a path has waited at any time after a local index. See `at`. */
  originAt(path: string, isDeep: boolean, index: number): string | undefined {
    const isPast = index < this.#tree.appliedIndex;
    if (this.all.length === 0 && !isPast) return undefined;
    return (isPast ? this.since(index) : this.all).find((it) => {
      return this.#meets(it.prefix, path, isDeep) && this.#isUnreadable(it);
    })?.origin;
  }

  /** The ranges that are lacking, or were at any time after a local index. */
  since(index: number): readonly Lack[] {
    if (this.#gaps.length === 0) return this.all;
    const ended = this.#gaps.filter((gap) => gap.index > index);
    return [...this.all, ...ended.map(({ prefix, until }) => newLack(prefix, until.cluster))];
  }

  /** Whether a reader of a path would pass over a gap if it resumed from these positions. */
  hides(path: string, isDeep: boolean, positions: ReadonlyMap<string, Position>): boolean {
    const indexIn = ({ cluster, incarnation }: Position): number | undefined => {
      const known = positions.get(cluster);
      return known?.incarnation === incarnation ? known.index : undefined;
    };
    const isAhead = ({ until, unless }: Gap): boolean => {
      const earlier = unless === undefined ? undefined : indexIn(unless);
      if (earlier !== Infinity && (earlier ?? -1) >= (unless?.index ?? 0)) return false;
      return (indexIn(until) ?? Infinity) < until.index;
    };
    return (
      this.at(path, isDeep) !== undefined ||
      this.#gaps.some((gap) => isAhead(gap) && this.#meets(gap.prefix, path, isDeep))
    );
  }

  /** Whether a path has a gap that ended after a time. */
  hasGapAfter(path: string, isDeep: boolean, timeMs: number): boolean {
    return this.#gaps.some((it) => it.timeMs > timeMs && this.#meets(it.prefix, path, isDeep));
  }

  /** Sum of the hashes of all lacks, for the digest of a replica. */
  hash(): Hash {
    const sum: Hash = { low: 0, high: 0 };
    for (const { prefix, origin, afterPath } of this.all) {
      const hash = newHash();
      for (const text of [prefix, origin, afterPath]) hashText(hash, text);
      finishHash(hash);
      addHash(sum, hash);
    }
    return sum;
  }

  #isUnreadable(lack: Lack): boolean {
    return lack.isFirst || !this.isMerged(lack);
  }

  #meets(prefix: string, path: string, isDeep: boolean): boolean {
    if (this.#tree.zones.isInRange(prefix, path)) return true;
    const isAbove = path === "/" || path.split("/").length < prefix.split("/").length;
    return isDeep && isAbove && overlap(prefix, path);
  }
}

/** A lack of which nothing has arrived. */
export function newLack(prefix: string, origin: string, isFirst: boolean = false): Lack {
  return { prefix, origin, afterPath: "", nodes: 0, isFirst };
}
