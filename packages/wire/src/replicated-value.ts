import type { IAuthor, IReplicatedValue, IStamp, ITally, IVersion } from "./generated/log.ts";

/**
 * A stamp with the value that a region wrote. `count` is the write's sequence number in that
 * region.
 */
interface DecodedVersion extends IStamp {
  readonly count: number;
  readonly key: string;
  readonly text: string;
  readonly data: Uint8Array;
}

/** The amount that a region has added to a counter, and how much of it was deleted. */
interface DecodedTally {
  readonly region: string;
  readonly count: number;
  readonly sum: number;
  readonly deletedCount: number;
  readonly deletedSum: number;
  readonly since?: number;
}

/** A `ReplicatedValue` in the form that the `merge` package uses. */
export interface DecodedValue {
  readonly seen: ReadonlyMap<string, number>;
  readonly latest: IStamp;
  readonly versions: readonly DecodedVersion[];
  readonly tallies: readonly DecodedTally[];
  readonly deletions?: readonly DecodedVersion[];
  readonly authors?: readonly IAuthor[];
}

/** Decodes the replicated state of a value that several regions write. */
export function decodeValue(value: IReplicatedValue): DecodedValue {
  const { seen, latest, versions, tallies, deletions, authors } = value;
  return {
    seen: new Map(seen.map(({ region, counter }) => [region, counter])),
    latest: stampOf(latest),
    versions: versions.map(decodeVersion),
    tallies: tallies.map(decodeTally),
    ...(deletions.length > 0 && { deletions: deletions.map(decodeVersion) }),
    ...(authors.length > 0 && { authors }),
  };
}

function decodeVersion({ stamp, count, key, text, data }: IVersion): DecodedVersion {
  return { ...stampOf(stamp), count, key, text, data };
}

function decodeTally(tally: ITally): DecodedTally {
  const { region, count, plus, minus, deletedCount, deletedPlus, deletedMinus, since } = tally;
  return {
    region,
    count,
    sum: plus - minus,
    deletedCount,
    deletedSum: deletedPlus - deletedMinus,
    ...(since > 0 && { since }),
  };
}

function stampOf(stamp: IStamp | undefined): IStamp {
  return stamp ?? { ms: 0, counter: 0, region: "" };
}
