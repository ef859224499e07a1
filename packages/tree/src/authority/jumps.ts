/**
 * A jump in the revisions and zxids that doors report for a cluster's log. Applications use these
 * numbers as fencing tokens, so after a migration they must stay above those of the previous
 * system.
 *
 * Suppose the log is at index 40 and etcd was at revision 5,000. The jump `{index: 41, offset:
 * 1,053,535}` reports index 41 as 1,053,576. Index 40 is still reported as 40, and no index maps to
 * the numbers in between.
 */
interface Jump {
  /** The first index to which this offset applies. */
  readonly index: number;
  /** The offset added to each index up to the next jump. */
  readonly offset: number;
}

/** A cluster's jumps, ordered by increasing index and offset. The list is immutable. */
export type Jumps = readonly Jump[];

/**
 * The highest revision from another system that doors can exceed while still leaving room to grow.
 */
export const revisionMax: number = 2 ** 52;

/**
 * Minimum margin of a jump. A jump also adds a margin of half the revision, which limits a list to
 * 60 jumps.
 */
const headroomMin = 2 ** 20;

/**
 * Returns the revision that doors report for a log index. It never changes once the index is
 * applied.
 */
export function shownAt(jumps: Jumps, index: number): number {
  if (jumps.length === 0) return index;
  return index + (jumps.findLast((jump) => jump.index <= index)?.offset ?? 0);
}

/**
 * Returns the last index whose reported revision is at most `shown`. A revision in a gap thus maps
 * to the state before the gap.
 */
export function indexUpTo(jumps: Jumps, shown: number): number {
  if (jumps.length === 0) return shown;
  const place = jumps.findLastIndex(({ index, offset }) => index + offset <= shown);
  const end = jumps[place + 1]?.index ?? Infinity;
  return Math.min(shown - (jumps[place]?.offset ?? 0), end - 1);
}

/**
 * Returns the jumps needed to report `index`, the entry being applied, above another system's
 * revision. Returns the same list if no new jump is needed. The revision is capped at
 * `revisionMax`.
 */
export function jumpsAbove(jumps: Jumps, index: number, revision: number): Jumps {
  const passed = Math.min(revision, revisionMax);
  if (shownAt(jumps, index) > passed) return jumps;
  const shown = passed + Math.max(headroomMin, Math.floor(passed / 2));
  return [...jumps.filter((jump) => jump.index < index), { index, offset: shown - index }];
}

/**
 * Like `jumpsAbove`, but without a margin. Stores may move any number of times, and each margin of
 * half the revision would bring `revisionMax` closer.
 */
export function jumpsPast(jumps: Jumps, index: number, revision: number): Jumps {
  if (shownAt(jumps, index) > revision) return jumps;
  return [...jumps.filter((jump) => jump.index < index), { index, offset: revision + 1 - index }];
}
