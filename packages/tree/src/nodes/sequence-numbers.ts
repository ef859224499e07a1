import type { Change } from "../change.ts";
import type { Stat } from "./stat.ts";

/**
 * How many sequence numbers a node skips when part of its history is lost, since the lost part may
 * have used them. Clients read the numbers as 32-bit integers, which leaves room for a hundred
 * gaps.
 */
export const sequenceGap: number = 10_000_000;

/** The first sequence number at which `cversion` does not fit into ZooKeeper's signed 32 bits. */
export const sequenceStartLimit: number = 2 ** 30;

/**
 * Returns the `cversion` of a node that skips sequence numbers. Mirrors derive the next sequence
 * number from it, so each skipped number counts as a child that was created and deleted.
 */
export function cversionAfter(cversion: number, skipped: number): number {
  return (cversion + 2 * skipped) >>> 0;
}

/**
 * The next sequence number that a Stat implies: the number of children ever created. It is too high
 * by the blank children, which their parent has not counted.
 */
export function impliedSequence(stat: Pick<Stat, "cversion" | "numChildren">): number {
  return Math.ceil((stat.cversion + stat.numChildren) / 2);
}

/** The next sequence number of a change's node. */
export function sequenceIn({ stat, sequenceOffset = 0 }: Change): number {
  return impliedSequence(stat) + sequenceOffset;
}

/** Returns a change that tells a mirror its node's next sequence number. */
export function withSequence(change: Change, nextSequence: number): Change {
  const sequenceOffset = nextSequence - impliedSequence(change.stat);
  return sequenceOffset === 0 ? change : { ...change, sequenceOffset };
}
