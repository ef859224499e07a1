import { type Configuration, membersOf, type NodeId } from "@meridian/consensus";
import type { IMemoryBounds } from "@meridian/wire";
import type { MemoryBudget } from "../health/capacity.ts";

/** What a member, or the smallest of several, can hold. Infinity means no bound. */
export type MemoryBounds = IMemoryBounds;

/** The finite ones of some bounds, since JSON has no Infinity. */
type StoredBounds = Readonly<Record<string, number>>;

/** The bounds of a witness, and of a member without a budget. */
export const unbounded: MemoryBounds = {
  heapBytes: Infinity,
  heldBytes: Infinity,
  treeBytes: Infinity,
  commandBytes: Infinity,
};

/** The bounds of a member with a budget. */
export function boundsOf(budget: MemoryBudget): MemoryBounds {
  const { heapBytes, totalBytes, countsStored = false, commandBytes = Infinity } = budget;
  const heldBytes = countsStored ? Infinity : totalBytes;
  return { heapBytes, heldBytes, treeBytes: countsStored ? totalBytes : Infinity, commandBytes };
}

/** Whether two sets of bounds are the same. */
export function isSameBounds(one: MemoryBounds, other: MemoryBounds): boolean {
  return (
    one.heapBytes === other.heapBytes &&
    one.heldBytes === other.heldBytes &&
    one.treeBytes === other.treeBytes &&
    one.commandBytes === other.commandBytes
  );
}

/**
 * Tracks the smallest memory in a cluster. A member that is down still counts, since it will apply
 * every entry when it returns. So a leader tells its followers the result, and its successor takes
 * that for each member that it has not heard yet. Members store it, in case that all restart.
 */
export class SmallestMemory {
  /** The bounds of this member. */
  own: MemoryBounds = unbounded;
  /** What the last leader has told this member. */
  #told: MemoryBounds;
  /** The stored result, or `unbounded` if no other member was smaller. */
  #stored: MemoryBounds;
  readonly #node: NodeId;
  readonly #reported = new Map<NodeId, MemoryBounds>();

  /** `stored` is what `toStore` has last returned. */
  constructor(node: NodeId, stored: StoredBounds | undefined) {
    this.#node = node;
    this.#stored = stored === undefined ? unbounded : { ...unbounded, ...stored };
    this.#told = this.#stored;
  }

  /** Returns what to store of a result of `among`, or undefined if that is stored already. */
  toStore(least: MemoryBounds): { readonly bounds: StoredBounds | undefined } | undefined {
    const next = isSameBounds(least, this.own) ? unbounded : least;
    if (isSameBounds(next, this.#stored)) return undefined;
    this.#stored = next;
    const finite = Object.entries(next).filter(([, bytes]) => bytes < Infinity);
    return { bounds: next === unbounded ? undefined : Object.fromEntries(finite) };
  }

  /** On the leader: records the bounds in a member's report. Returns whether they are news. */
  hear(member: NodeId, bounds: MemoryBounds = unbounded): boolean {
    const known = this.#reported.get(member);
    this.#reported.set(member, bounds);
    return known === undefined || !isSameBounds(known, bounds);
  }

  /** On a follower: records the bounds in the leader's response. Returns whether they are news. */
  follow(bounds: MemoryBounds = unbounded): boolean {
    const isNews = this.#reported.size > 0 || !isSameBounds(this.#told, bounds);
    this.#told = bounds;
    if (isNews) this.#reported.clear();
    return isNews;
  }

  /** The lowest of each bound among the members. */
  among(configuration: Configuration): MemoryBounds {
    let least = this.own;
    for (const member of membersOf(configuration)) {
      const bounds = member === this.#node ? least : (this.#reported.get(member) ?? this.#told);
      if (bounds === unbounded || bounds === least) continue;
      least = {
        heapBytes: Math.min(least.heapBytes, bounds.heapBytes),
        heldBytes: Math.min(least.heldBytes, bounds.heldBytes),
        treeBytes: Math.min(least.treeBytes, bounds.treeBytes),
        commandBytes: Math.min(least.commandBytes, bounds.commandBytes),
      };
    }
    return least;
  }
}
