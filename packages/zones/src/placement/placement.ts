import type { AckRules } from "../acks.ts";
import type { Prefixed } from "../matcher.ts";

/** A point in the log of a cluster. */
export interface LogPosition {
  readonly cluster: string;
  readonly incarnation: number;
  readonly index: number;
}

/** The numbers of a node that has neither a value nor a session. */
export const rootNumbers = [
  "czxid",
  "mzxid",
  "pzxid",
  "ctimeMs",
  "mtimeMs",
  "version",
  "cversion",
  "aversion",
  "nextSequence",
] as const;

/** What is left of a used range once it is empty: its root, or a node above an inner zone. */
export type RootState = { readonly path: string } & Readonly<
  Record<(typeof rootNumbers)[number], number>
>;

/** Picks the numbers of a root from a node. Those of a blank node are 0. */
export function numbersOf(node: Omit<RootState, "path"> | undefined): Omit<RootState, "path"> {
  const numbers = rootNumbers.map((key) => [key, node?.[key] ?? 0]);
  return Object.fromEntries(numbers) as Omit<RootState, "path">;
}

/**
 * Where the paths of one zone at and below a prefix have been, and which numbers they have had.
 * Unlike a policy, no operator can replace or remove it.
 */
export interface Placement extends Prefixed {
  /** The epoch of the last table that changed anything for these paths. */
  readonly epoch: number;
  /** The epoch of the last table that changed their writers, their holders, or how they merge. */
  readonly placed?: number | undefined;
  /** The offset that the owner adds to its indexes to form fencing tokens. Defaults to 0. */
  readonly fence?: number | undefined;
  /** The epoch of the table that gave the paths to their owner, unless it has always had them. */
  readonly acquired?: number | undefined;
  /** Where each former writer stopped. Its changes up to there belong to an earlier stay. */
  readonly released?: readonly LogPosition[] | undefined;
  /** Present if the paths were acquired empty. Lists the nodes that were not blank. */
  readonly roots?: readonly RootState[] | undefined;
  /** Whether nodes may have been written in another cluster's log. */
  readonly hasMoved?: true | undefined;
  /** The settings that have no effect in a group, and return with a move to a region. */
  readonly dormant?: AckRules | undefined;
}

/** Paths of one zone whose writers take no writes, while a change of them is decided. */
export interface Closure extends Prefixed {
  /** The epoch of the table that closed them. */
  readonly epoch: number;
}

/** The part of the zone table that only the servers write. */
export interface Placements {
  /** Raised by each write of the table. It is 0 until the first write on a finalized platform. */
  readonly epoch: number;
  readonly ranges: readonly Placement[];
  readonly closed: readonly Closure[];
  /**
   * For a cluster, the epoch of a table that its mirrors need: the last one before a range returned
   * to it, or one that withholds a range of it from a region.
   */
  readonly returns?: Readonly<Record<string, number>> | undefined;
}

/** The placements of a table that has not been changed since they exist, or at all. */
export const unplaced: Placements = { epoch: 0, ranges: [], closed: [] };

/** The key of the placements. The first entry has it, so that the table is an array of zones. */
export const placementsKey = "placements";

/** Returns the entries of a stored table, without the placements. */
export function entriesOf<Entry extends Prefixed>(text: string): readonly Entry[] {
  const stored = JSON.parse(text) as readonly (Entry & { readonly placements?: unknown })[];
  return stored.map((each) => {
    const { placements: _, ...entry } = each;
    return entry as unknown as Entry;
  });
}

/** Returns a table as it is stored. */
export function tableText(entries: readonly Prefixed[], placements: Placements): string {
  const [first, ...others] = entries;
  const isPlaced = placements.epoch > 0 && first !== undefined;
  return JSON.stringify(isPlaced ? [{ ...first, placements }, ...others] : entries);
}

/** Whether a value has the form of placements. */
export function isPlacements(value: unknown): value is Placements {
  const isRecord = (it: Fields): boolean => isText(it["prefix"]) && areCounts(it, ["epoch"]);
  const isRelease = (it: Fields) =>
    isText(it["cluster"]) && areCounts(it, ["incarnation", "index"]);
  const isRoot = (it: Fields): boolean => isText(it["path"]) && areCounts(it, rootNumbers);
  const isRange = ({ fence = 0, acquired = 0, released = [], roots = [], ...it }: Fields) =>
    isRecord(it) &&
    areCounts({ fence, acquired }, ["fence", "acquired"]) &&
    areAll(released, isRelease) &&
    areAll(roots, isRoot);
  return areAll([value], (it) => {
    return (
      areCounts(it, ["epoch"]) &&
      Number(it["epoch"]) > 0 &&
      areAll(it["ranges"], isRange) &&
      areAll(it["closed"], isRecord)
    );
  });
}

type Fields = Readonly<Record<string, unknown>>;

function areAll(list: unknown, isValid: (fields: Fields) => boolean): boolean {
  return (
    Array.isArray(list) &&
    list.every((it: unknown) => typeof it === "object" && it !== null && isValid(it as Fields))
  );
}

function areCounts(fields: Fields, keys: readonly string[]): boolean {
  return keys.every((key) => Number.isInteger(fields[key]));
}

function isText(value: unknown): boolean {
  return typeof value === "string";
}
