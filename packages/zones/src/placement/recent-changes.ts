import type { Placements } from "./placement.ts";

/** The ranges that the last tables have changed. */
export interface RecentChanges {
  /** The epoch of the present table. */
  readonly epoch: number;
  /** `ranges` has the changes of all tables after this epoch. */
  readonly afterEpoch: number;
  readonly ranges: readonly { readonly prefix: string; readonly epoch: number }[];
}

/** Number of ranges that are listed, which bounds the messages that carry them. */
const rangesMax = 100;

/** Lists the latest changes of a table. */
export function recentChanges({ epoch, ranges }: Placements): RecentChanges {
  const latest = ranges.toSorted((a, b) => b.epoch - a.epoch);
  return {
    epoch,
    afterEpoch: latest[rangesMax]?.epoch ?? 0,
    ranges: latest.slice(0, rangesMax).map((it) => ({ prefix: it.prefix, epoch: it.epoch })),
  };
}

/**
 * The prefixes outside of which two tables agree; undefined if that is not known. `versions` is how
 * far the first one's version is ahead. Tables of one history are as many epochs apart.
 */
export function changesBetween(
  one: RecentChanges,
  other: RecentChanges,
  versions: number,
): readonly string[] | undefined {
  const [older, newer] = versions < 0 ? [one, other] : [other, one];
  if (one.epoch - other.epoch !== versions || older.epoch < newer.afterEpoch) return undefined;
  return newer.ranges.filter(({ epoch }) => epoch > older.epoch).map(({ prefix }) => prefix);
}
