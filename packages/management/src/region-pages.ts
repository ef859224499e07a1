import { MeridianError } from "@meridian/wire";

/** An entry of a list that each region keeps for itself. */
interface Entry {
  readonly id: string;
  readonly timeMs: number;
}

/** A page of one region's list. */
interface RegionPage<T> {
  readonly entries: readonly T[];
  readonly more: boolean;
  /** Why entries may be missing. */
  readonly omitted: readonly string[];
}

/** The lists of several regions. */
export interface RegionLists<T> {
  readonly regions: readonly string[];
  /** The region whose silence fails the call. The others are only named in `unanswered`. */
  readonly required: string;
  /** Reads up to `limit` entries that follow the id `after`, or the first ones if that is "". */
  ask(region: string, after: string, limit: number): Promise<RegionPage<T>>;
  bytesOf(entry: T): number;
}

/** A page of the merged lists. */
export interface MergedPage<T> {
  readonly entries: readonly T[];
  /** The cursor of the next page, or "" if this is the last. */
  readonly next: string;
  readonly unanswered: readonly string[];
  readonly omitted: readonly { readonly region: string; readonly cause: string }[];
}

/** A region's page, while its entries are being taken. */
interface Head<T> extends RegionPage<T> {
  readonly region: string;
  /** Id of the last entry that was taken, on this page or an earlier one. */
  after: string;
  taken: number;
}

const pageMax = 1_000;
/** A page ends with the entry that exceeds this size, so that it fits into one message. */
const pageBytesMax = 2 * 1024 * 1024;

/**
 * Reads one page of the regions' lists, newest first. The cursor holds a position for each region
 * that has more, so the node keeps no state between pages.
 * @throws {MeridianError} BAD_ARGUMENTS for an invalid cursor; the error of the required region;
 * UNSUPPORTED if a region's release cannot be asked.
 */
export async function mergedPage<T extends Entry>(
  lists: RegionLists<T>,
  { limit: wanted, after: cursor }: { readonly limit: number; readonly after: string },
): Promise<MergedPage<T>> {
  const limit = Math.min(wanted || pageMax, pageMax);
  const unanswered: string[] = [];
  const asked = [...positionsIn(cursor, lists.regions)].map(async ([region, after]) => {
    try {
      return [{ ...(await lists.ask(region, after, limit)), region, after, taken: 0 }];
    } catch (error) {
      if (region === lists.required || !isSilence(error)) throw error;
      unanswered.push(region);
      return [];
    }
  });
  const heads = (await Promise.all(asked)).flat();
  const entries = take(heads, limit, lists);
  const open = heads.filter((head) => head.more || head.taken < head.entries.length);
  const positions = JSON.stringify(open.map(({ region, after }) => [region, after]));
  const omitted = heads.flatMap(({ region, omitted: causes }) => {
    return causes.map((cause) => ({ region, cause }));
  });
  const next = open.length === 0 ? "" : Buffer.from(positions).toString("base64url");
  return { entries, next, unanswered, omitted };
}

/** Takes the newest entries from the heads. An entry that several regions have counts once. */
function take<T extends Entry>(
  heads: readonly Head<T>[],
  limit: number,
  lists: RegionLists<T>,
): readonly T[] {
  const found = new Map<string, T>();
  let bytes = 0;
  for (;;) {
    const isFull = found.size >= limit || bytes > pageBytesMax;
    const offers = heads.flatMap((head) => {
      const entry = head.entries[head.taken];
      return entry === undefined || (isFull && !found.has(entry.id)) ? [] : [{ head, entry }];
    });
    const [best] = offers.toSorted((a, b) => b.entry.timeMs - a.entry.timeMs);
    if (best === undefined) return [...found.values()].toSorted((a, b) => b.timeMs - a.timeMs);
    const { head, entry } = best;
    if (!found.has(entry.id)) bytes += lists.bytesOf(entry);
    found.set(entry.id, entry);
    head.taken += 1;
    head.after = entry.id;
  }
}

/** A region that refuses the cursor or the method must not pass for an unreachable one. */
function isSilence(error: unknown): boolean {
  if (!(error instanceof MeridianError)) return false;
  return error.retryable || ["DEADLINE", "UNKNOWN", "PERMISSION_DENIED"].includes(error.code);
}

function positionsIn(cursor: string, regions: readonly string[]): ReadonlyMap<string, string> {
  if (cursor === "") return new Map(regions.map((region) => [region, ""]));
  const refusal = "after must be the `next` of the previous page; start again without it";
  let positions: Map<string, string>;
  try {
    const text = Buffer.from(cursor, "base64url").toString();
    positions = new Map(JSON.parse(text) as [string, string][]);
  } catch (cause) {
    throw new MeridianError("BAD_ARGUMENTS", refusal, { cause });
  }
  const isValid = ([region, id]: [string, unknown]) =>
    regions.includes(region) && typeof id === "string";
  if (positions.size > 0 && [...positions].every(isValid)) return positions;
  throw new MeridianError("BAD_ARGUMENTS", refusal);
}
