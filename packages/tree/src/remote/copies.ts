import { isWithin, type ZoneTable } from "@meridian/zones";
import type { Change, Position } from "../change.ts";
import { addHash, finishHash, type Hash, hashNumber, hashText, newHash } from "../nodes/hash.ts";
import type { Lacks } from "../ranges/lacks.ts";

/** The two kinds of zones in a copy: those that its origin owns, and the eventual zones. */
export type Share = "mirrored" | "merged";

/** Both shares. */
export const shares: readonly Share[] = ["mirrored", "merged"];

/** A difference between a copy and the tree: a node's new state, or a path to remove. */
export type Difference = Change | string;

/** How far a copy of another cluster has arrived. */
export interface CopyProgress {
  /** The origin's state that is being copied. */
  readonly position: Position;
  /** The name under which the producer keeps the copy; empty if it cannot be resumed. */
  readonly id: string;
  /** Number of parts that have arrived; 0 if the copy must start again. */
  readonly parts: number;
  readonly nodes: number;
  readonly replaces: boolean;
  /** The shares that were too large to hold back. They mix two states until the copy ends. */
  readonly torn: readonly Share[];
  /** See `applyAmidCopy`. Logs of earlier releases were applied without it. */
  readonly guardsWrites: boolean;
}

/** A copy in a snapshot: its progress, followed by the differences that are held back. */
export type CopyRecord =
  | { readonly kind: "copy"; readonly copy: CopyProgress }
  | {
      readonly kind: "difference";
      readonly origin: string;
      readonly share: Share;
      readonly difference: Difference;
    };

interface Held {
  readonly differences: Difference[];
  bytes: number;
}

/** The part of a cluster's state that decides which paths a copy covers. */
interface Zoned {
  readonly appliedIndex: number;
  readonly zones: ZoneTable;
  readonly fixed: ReadonlySet<string>;
  readonly lacks: Lacks;
}

/** Estimated memory of a difference without its path and data. Changing it needs an ability. */
export const differenceBytes = 512;

/**
 * The copies of other clusters that have arrived in part. Their differences are held back, so that
 * readers see the old state until the last part replaces it in one step.
 */
export class Copies {
  /** Whether any share or range has been torn since the tree was created or restored. */
  hasTorn = false;
  readonly #tree: Zoned;
  readonly #progress = new Map<string, CopyProgress>();
  readonly #held = new Map<string, Partial<Record<Share, Held>>>();
  /**
   * By origin and share, the local index up to which the tree mixed two states; Infinity while it
   * does. Ended tears concern only the history, so snapshots leave them out.
   */
  readonly #tornUntil = new Map<string, Partial<Record<Share, number>>>();

  constructor(tree: Zoned) {
    this.#tree = tree;
  }

  /** The copies by origin. */
  get all(): ReadonlyMap<string, CopyProgress> {
    return this.#progress;
  }

  /** Records a copy's progress. */
  note(copy: CopyProgress): void {
    const { cluster } = copy.position;
    this.#progress.set(cluster, copy);
    this.#markTorn(cluster, copy.torn, Infinity);
  }

  /** Holds a difference back. */
  hold(origin: string, share: Share, difference: Difference): void {
    const both = this.#held.get(origin) ?? {};
    this.#held.set(origin, both);
    const held = (both[share] ??= { differences: [], bytes: 0 });
    if (typeof difference === "string") {
      held.differences.push(difference);
      held.bytes += differenceBytes + difference.length;
      return;
    }
    const { path, data } = difference;
    // The data is a view into a log entry, most of which may be of no use.
    const own = data.byteLength === 0 ? data : new Uint8Array(data);
    held.differences.push({ ...difference, data: own });
    held.bytes += differenceBytes + path.length + data.byteLength;
  }

  heldBytes(origin: string, share: Share): number {
    return this.#held.get(origin)?.[share]?.bytes ?? 0;
  }

  /** Removes and returns the differences of one share, in the order of their arrival. */
  release(origin: string, share: Share): readonly Difference[] {
    const both = this.#held.get(origin) ?? {};
    const { differences = [] } = both[share] ?? {};
    both[share] = { differences: [], bytes: 0 };
    return differences;
  }

  /** Discards what is held of a copy, which must then start again. Torn shares stay torn. */
  abandon(origin: string): void {
    const copy = this.#progress.get(origin);
    if (copy === undefined) return;
    this.#progress.set(origin, { ...copy, id: "", parts: 0, nodes: 0 });
    this.#held.delete(origin);
  }

  /** Marks an origin's zones as torn until a new copy of it has ended. */
  tear(origin: string): void {
    const { torn: known = [], guardsWrites = false } = this.#progress.get(origin) ?? {};
    const torn = shares.filter((share) => share === "mirrored" || known.includes(share));
    const position = { cluster: origin, incarnation: 0, index: 0 };
    this.note({ position, id: "", parts: 0, nodes: 0, replaces: false, torn, guardsWrites });
    this.#held.delete(origin);
  }

  /**
   * Hides shares that an unnumbered part has changed, until `end`. Earlier releases have no record
   * of this, so it is in no snapshot, and no command's outcome may depend on it.
   */
  hide(origin: string, changed: readonly Share[]): void {
    this.#markTorn(origin, changed, Infinity);
  }

  /** The origins whose copies are under way, or have torn a share. */
  origins(): ReadonlySet<string> {
    return new Set([...this.#progress.keys(), ...this.#tornUntil.keys()]);
  }

  /** Ends a copy at a local index. */
  end(origin: string, index: number): void {
    const torn = shares.filter((share) => this.#tornUntil.get(origin)?.[share] === Infinity);
    this.#markTorn(origin, torn, index);
    this.#progress.delete(origin);
    this.#held.delete(origin);
  }

  /**
   * Returns the origin whose copy has left a path torn at any time after a local index, by default
   * now. With `isDeep`, the paths below count too. No reader may see a torn path.
   */
  tornAt(
    path: string,
    isDeep: boolean,
    index: number = this.#tree.appliedIndex,
  ): string | undefined {
    return this.mixedAt(path, isDeep, index) ?? this.#tree.lacks.originAt(path, isDeep, index);
  }

  /** Like `tornAt`, but only for copies of whole clusters, and not for ranges that are lacking. */
  mixedAt(
    path: string,
    isDeep: boolean,
    index: number = this.#tree.appliedIndex,
  ): string | undefined {
    const { zones, fixed } = this.#tree;
    for (const [origin, { mirrored = 0, merged = 0 }] of this.#tornUntil) {
      if (mirrored <= index && merged <= index) continue;
      const below = isDeep ? [...fixed].filter((root) => isWithin(root, path)) : [];
      for (const place of [path, ...below]) {
        const { cluster } = zones.ownership(place);
        if (cluster === undefined ? merged > index : cluster === origin && mirrored > index) {
          return origin;
        }
      }
    }
    return undefined;
  }

  /** The records for a snapshot. */
  records(): readonly CopyRecord[] {
    return [...this.#progress].flatMap(([origin, copy]): CopyRecord[] => [
      { kind: "copy", copy },
      ...shares.flatMap((share) => {
        const { differences = [] } = this.#held.get(origin)?.[share] ?? {};
        return differences.map((difference): CopyRecord => {
          return { kind: "difference", origin, share, difference };
        });
      }),
    ]);
  }

  /** Sum of the hashes of all copies, for the digest of a replica. */
  hash(): Hash {
    const sum: Hash = { low: 0, high: 0 };
    for (const [origin, { position, parts, torn }] of this.#progress) {
      const hash = newHash();
      hashText(hash, `${origin} ${torn.join()}`);
      for (const part of [position.index, parts]) hashNumber(hash, part);
      for (const share of shares) hashNumber(hash, this.heldBytes(origin, share));
      finishHash(hash);
      addHash(sum, hash);
    }
    return sum;
  }

  #markTorn(origin: string, torn: readonly Share[], until: number): void {
    for (const share of torn) {
      this.hasTorn = true;
      this.#tornUntil.set(origin, { ...this.#tornUntil.get(origin), [share]: until });
    }
  }
}
