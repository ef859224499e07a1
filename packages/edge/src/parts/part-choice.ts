import { type Clock, partOf, type PartReads, Popularity } from "@meridian/serving";
import { type Change, isAccountsPath, parentOf, type Tree } from "@meridian/tree";

/** The system tables, which are always mirrored. */
const tables = "/meridian";
/** Memory overhead per node, excluding its path and data. */
const nodeBytes = 400;
/** One mirror's share of the memory budget. Two coexist during a reload. */
const share = 0.45;
/** Interval between reviews of the selection. */
const reviewMs = 60_000;
/** Minimum gain in hit rate that justifies reloading the mirror. */
const gainMin = 0.05;
/** Maximum number of candidate parts. */
const partsMax = 1_000;
/** Initial limit on parts of unknown size per mirror. It grows as more sizes become known. */
const unknownMin = 32;
/** Maximum number of remembered part sizes. */
const sizesMax = 10 * partsMax;
/** A key with fewer reads than this is not worth selecting individually. */
const keyReadsMin = 2;
/** Interval between reports of read counts to the upstream region. */
const reportMs = 20_000;

/** The parts of the tree that an edge copies. */
export interface ChosenParts {
  /** The path prefixes to request from the change stream. */
  readonly prefixes: readonly string[];
  readonly parts: ReadonlySet<string>;
}

/**
 * Selects the most-read subtrees (parts) that fit in an edge's memory. A new edge starts from the
 * read counts of other edges. If a part does not fit, only its most-read keys are selected. Without
 * a memory limit, the selection applies only to on-demand zones, and ignores the size of each part.
 */
export class PartChoice {
  readonly #clock: Clock;
  #bytesMax: number;
  readonly #popularity: Popularity;
  /** Read counts of individual keys in unselected parts. */
  readonly #keys: Popularity;
  /** The size in bytes of each previously copied part. */
  readonly #sizes = new Map<string, number>();
  /** Reads that have not been counted yet. */
  #reads = new Map<string, number>();
  /** Reads that have been counted but not yet reported upstream. */
  #unreported = new Map<string, number>();
  #reviewedAtMs: number;
  #reportedAtMs: number;
  /** Bytes loaded into the new mirror so far, by part. */
  #copied = new Map<string, number>();
  #copiedBytes = 0;
  /** The parts being copied or served. */
  #chosen: ChosenParts = chosenOf([]);

  /** `bytesMax` is the memory budget, including during a reload, or undefined for no limit. */
  constructor(bytesMax: number | undefined, clock: Clock) {
    this.#clock = clock;
    this.#bytesMax = bytesMax === undefined ? Infinity : bytesMax * share;
    this.#popularity = new Popularity(clock);
    this.#keys = new Popularity(clock);
    this.#reviewedAtMs = clock.nowMs();
    this.#reportedAtMs = this.#reviewedAtMs;
  }

  get chosen(): ChosenParts {
    return this.#chosen;
  }

  /** Whether the mirror has a memory limit. */
  get isLimited(): boolean {
    return this.#bytesMax < Infinity;
  }

  /** Whether no part has been selected yet. */
  get isBare(): boolean {
    return this.#chosen.parts.size === 0;
  }

  /** Selects anew, because the mirror has outgrown `bytes`. A second time, it takes half. */
  shrink(bytes: number): void {
    this.#bytesMax = Math.min(this.#bytesMax, bytes) / 2;
    this.#choose(true);
  }

  /** Counts a read. */
  note(path: string): void {
    const part = partOf(path);
    if (part === undefined || part.startsWith(`${tables}/`)) return;
    this.#reads.set(part, (this.#reads.get(part) ?? 0) + 1);
    if (this.isLimited && path !== part && !this.#chosen.parts.has(part)) this.#keys.add(path, 1);
    if (this.#reads.size >= partsMax) this.#count();
  }

  /** Returns the read counts since the last report, if a new report is due. */
  report(): readonly PartReads[] {
    const nowMs = this.#clock.nowMs();
    if (nowMs - this.#reportedAtMs < reportMs) return [];
    this.#reportedAtMs = nowMs;
    this.#count();
    const reads = [...this.#unreported].map(([path, count]) => ({ path, reads: count }));
    this.#unreported = new Map();
    return reads;
  }

  /** Adds read counts from other edges. Returns true if the selection changed. */
  learn(popular: readonly PartReads[]): boolean {
    for (const { path, reads } of popular) this.#popularity.add(path, reads);
    return this.isBare && this.#choose();
  }

  /**
   * Periodically reselects if other parts have become more popular or the mirror has outgrown its
   * budget. Returns true if the selection changed.
   */
  review({ nodeCount, dataBytes }: Pick<Tree, "nodeCount" | "dataBytes">): boolean {
    const nowMs = this.#clock.nowMs();
    if (nowMs - this.#reviewedAtMs < (this.isBare ? reviewMs / 12 : reviewMs)) return false;
    this.#reviewedAtMs = nowMs;
    this.#count();
    return this.#choose(nodeCount * nodeBytes + dataBytes > this.#bytesMax);
  }

  /** Resets the size counters when a new snapshot starts loading. */
  begin(): void {
    this.#copied = new Map();
    this.#copiedBytes = 0;
  }

  /** Counts loaded nodes. Returns true if they exceed the budget and force a new selection. */
  add(nodes: readonly Change[]): boolean {
    // Sizes do not matter without a memory limit.
    if (!this.isLimited) return false;
    let last = "";
    for (const { path, data } of nodes) {
      const bytes = nodeBytes + path.length + data.byteLength;
      this.#copiedBytes += bytes;
      last = holderOf(this.#chosen, path) ?? last;
      this.#copied.set(last, (this.#copied.get(last) ?? 0) + bytes);
    }
    if (this.#copiedBytes <= this.#bytesMax) return false;
    this.finish();
    // The last part is only partly loaded, so estimate it at twice its size so far.
    this.#sizes.set(last, 2 * (this.#sizes.get(last) ?? 0));
    return this.#choose(true);
  }

  /** Records the size of each loaded part. */
  finish(): void {
    for (const [part, bytes] of this.#copied) this.#sizes.set(part, bytes);
  }

  #count(): void {
    for (const [path, count] of this.#reads) {
      this.#popularity.add(path, count);
      const known = this.#unreported.get(path);
      // The report is full. A popular part will be included in a later one.
      if (known === undefined && this.#unreported.size >= partsMax) continue;
      this.#unreported.set(path, (known ?? 0) + count);
    }
    this.#reads = new Map();
  }

  /**
   * Reselects the parts if the gain justifies a reload or `mustChange` is set. Returns true if it
   * did.
   */
  #choose(mustChange = false): boolean {
    const popular = this.#popularity.top(partsMax);
    const known = [...this.#sizes].flatMap(([path, bytes]) =>
      isPart(path) && bytes > 0 ? [bytes] : [],
    );
    const fitting = known.filter((bytes) => bytes <= this.#bytesMax);
    const usual = fitting.reduce((sum, bytes) => sum + bytes, 0) / Math.max(1, fitting.length);
    const parts = new Set<string>();
    let unknownLeft = this.isLimited ? Math.max(unknownMin, known.length) : Infinity;
    let leftBytes = this.#bytesMax;
    let gain = 0;
    const consider = ({ path, reads }: PartReads, estimate: number, isTried: boolean): void => {
      const bytes = this.#sizes.get(path) ?? estimate;
      const fits = bytes <= leftBytes && isTried;
      if (fits) {
        parts.add(path);
        leftBytes -= bytes;
      }
      gain += reads * (Number(fits) - Number(this.#chosen.parts.has(path)));
    };
    // The keys of an oversized part share its rank. The part's read count includes theirs.
    const keys = this.#keysByPart();
    for (const part of popular) {
      const isKnown = this.#sizes.has(part.path);
      consider(part, usual, isKnown || unknownLeft > 0);
      if (!isKnown && parts.has(part.path)) unknownLeft -= 1;
      if (parts.has(part.path) || !isKnown) continue;
      for (const key of keys.get(part.path) ?? []) consider(key, nodeBytes + key.path.length, true);
    }
    const all = popular.reduce((sum, { reads }) => sum + reads, 0);
    if (!mustChange && gain <= all * gainMin) return false;
    this.#chosen = chosenOf([...parts]);
    this.#forgetSizes();
    return true;
  }

  /** The most-read keys of each part, in descending order. */
  #keysByPart(): ReadonlyMap<string | undefined, readonly PartReads[]> {
    const keys = new Map<string | undefined, PartReads[]>();
    for (const key of this.#keys.top(partsMax).filter(({ reads }) => reads >= keyReadsMin)) {
      const known = keys.get(partOf(key.path)) ?? [];
      keys.set(partOf(key.path), known);
      known.push(key);
    }
    return keys;
  }

  #forgetSizes(): void {
    for (const path of this.#sizes.keys()) {
      if (this.#sizes.size > sizesMax && !this.#chosen.parts.has(path)) this.#sizes.delete(path);
    }
  }
}

function chosenOf(parts: readonly string[]): ChosenParts {
  return { prefixes: [tables, ...parts], parts: new Set(parts) };
}

/** Whether an edge with these parts mirrors a path. It always has the accounts of etcd roots. */
export function hasPath(chosen: ChosenParts, path: string): boolean {
  if (isAccountsPath(path)) return true;
  return path === tables || path.startsWith(`${tables}/`) || holderOf(chosen, path) !== undefined;
}

/** Returns the selected part or key that contains the path. */
function holderOf({ parts }: ChosenParts, path: string): string | undefined {
  const part = partOf(path);
  if (part === undefined || parts.has(part)) return part;
  for (let key = path; key !== part; key = parentOf(key)) if (parts.has(key)) return key;
  return undefined;
}

function isPart(path: string): boolean {
  return partOf(path) === path;
}
