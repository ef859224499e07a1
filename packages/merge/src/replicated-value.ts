import { compareStamps, type Stamp } from "./stamp.ts";
import { compareVectors, mergeVectors, type VersionVector } from "./version-vector.ts";

/** One value that a region wrote, named by its dot: the region and the number of its write. */
export interface Version extends Stamp {
  /** Number of the write in its region. With `region` it names the write: the dot. */
  readonly count: number;
  /** "" for the value of the node itself; else the element of a set or the field of a map. */
  readonly key: string;
  /** Value of a field, as JSON. */
  readonly text: string;
  /** Value of the node. */
  readonly data: Uint8Array;
}

/** One region's contribution to a counter. */
export interface Tally {
  readonly region: string;
  /** Number of the region's last write to the counter. */
  readonly count: number;
  /** Sum of the region's increments up to write `count`. */
  readonly sum: number;
  /** The `count` observed by the last delete. `deletedSum` is the corresponding `sum`. */
  readonly deletedCount: number;
  readonly deletedSum: number;
}

/**
 * The state of a node that several regions write concurrently, as a state-based CRDT. Any two
 * states have a least upper bound (see `mergeValues`), so regions that have seen the same writes
 * converge regardless of reordering or duplication.
 */
export interface ReplicatedValue {
  /** All writes that the state includes, even those since overwritten or deleted. */
  readonly seen: VersionVector;
  /** The highest stamp of any included write. */
  readonly latest: Stamp;
  /** Values that no included write has replaced, sorted by key, then region. */
  readonly versions: readonly Version[];
  /** Counters only: sorted by region. */
  readonly tallies: readonly Tally[];
}

/** The least upper bound of two states. Returns `a` itself if it already includes `b`. */
export function mergeValues(a: ReplicatedValue, b: ReplicatedValue): ReplicatedValue {
  const order = compareVectors(a.seen, b.seen);
  if (order === "equal" || order === "after") return a;
  if (order === "before") return b;
  return {
    seen: mergeVectors(a.seen, b.seen),
    latest: compareStamps(a.latest, b.latest) >= 0 ? a.latest : b.latest,
    versions: mergeVersions(a, b),
    tallies: mergeTallies(a.tallies, b.tallies),
  };
}

/** Whether a version vector includes a write. */
export function includes(seen: VersionVector, region: string, count: number): boolean {
  return count <= (seen.get(region) ?? 0);
}

/** Whether the node is deleted, meaning that no value or increment has survived. */
export function isDeleted({ versions, tallies }: ReplicatedValue): boolean {
  return versions.length === 0 && tallies.every(({ count, deletedCount }) => count <= deletedCount);
}

/** Order of versions in a state. */
export function compareVersions(a: Version, b: Version): number {
  if (a.key !== b.key) return a.key < b.key ? -1 : 1;
  if (a.region !== b.region) return a.region < b.region ? -1 : 1;
  return a.count - b.count;
}

/** The version of each key that was written last. */
export function latestByKey(versions: readonly Version[]): ReadonlyMap<string, Version> {
  const latest = new Map<string, Version>();
  for (const version of versions) {
    const known = latest.get(version.key);
    if (known === undefined || compareStamps(version, known) > 0) latest.set(version.key, version);
  }
  return latest;
}

/** Keeps each version that both states have, or whose write the other state has not seen. */
function mergeVersions(a: ReplicatedValue, b: ReplicatedValue): readonly Version[] {
  const known = new Set(b.versions.map(nameOf));
  const shared = new Set<string>();
  const kept = a.versions.filter((version) => {
    const name = nameOf(version);
    if (!known.has(name)) return !includes(b.seen, version.region, version.count);
    shared.add(name);
    return true;
  });
  const added = b.versions.filter((version) => {
    return !shared.has(nameOf(version)) && !includes(a.seen, version.region, version.count);
  });
  return [...kept, ...added].sort(compareVersions);
}

function nameOf({ region, count, key }: Version): string {
  return `${count} ${region} ${key}`;
}

/** Merges tallies by region. `count` only increases, so the higher one is newer. */
function mergeTallies(a: readonly Tally[], b: readonly Tally[]): readonly Tally[] {
  if (b.length === 0) return a;
  const merged = new Map(a.map((tally) => [tally.region, tally]));
  for (const tally of b) {
    const known = merged.get(tally.region);
    merged.set(tally.region, known === undefined ? tally : mergeTally(known, tally));
  }
  return [...merged.values()].sort((one, other) => (one.region < other.region ? -1 : 1));
}

function mergeTally(a: Tally, b: Tally): Tally {
  const { region, count, sum } = a.count >= b.count ? a : b;
  const { deletedCount, deletedSum } = a.deletedCount >= b.deletedCount ? a : b;
  return { region, count, sum, deletedCount, deletedSum };
}
