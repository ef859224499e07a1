import { hasKey, isOneKey, type Key, type KeyRange, prefixOf } from "@meridian/tree";

/** Watches by key or prefix. Most have one watch, and a set for each would double the memory. */
type Buckets<W> = Map<Key, W | Set<W>>;

/** Indexes watches by their key or the prefix of their range, to find those of a key directly. */
export class WatchIndex<W extends KeyRange> {
  readonly #byKey: Buckets<W> = new Map();
  readonly #byPrefix: Buckets<W> = new Map();
  /** Number of prefixes of each length. */
  readonly #lengths = new Map<number, number>();

  add(watch: W): void {
    if (isOneKey(watch)) return void addTo(this.#byKey, watch.from, watch);
    const prefix = prefixOf(watch);
    if (addTo(this.#byPrefix, prefix, watch)) this.#countLength(prefix, 1);
  }

  delete(watch: W): void {
    if (isOneKey(watch)) return void deleteFrom(this.#byKey, watch.from, watch);
    const prefix = prefixOf(watch);
    if (deleteFrom(this.#byPrefix, prefix, watch)) this.#countLength(prefix, -1);
  }

  /**
   * Visits the watches whose range contains a key, and returns how many it has examined. With
   * `seen`, it visits all that share the key's buckets, except for buckets that it has seen.
   */
  visit(key: Key, visit: (watch: W) => void, seen?: Set<object>): number {
    let count = visitIn(this.#byKey.get(key), key, visit, seen);
    for (const length of this.#lengths.keys()) {
      if (length > key.length) continue;
      count += visitIn(this.#byPrefix.get(key.slice(0, length)), key, visit, seen);
    }
    return count;
  }

  #countLength({ length }: Key, step: number): void {
    const count = (this.#lengths.get(length) ?? 0) + step;
    if (count === 0) this.#lengths.delete(length);
    else this.#lengths.set(length, count);
  }
}

/** Returns whether the watch is the first of its bucket. */
function addTo<W>(buckets: Buckets<W>, name: Key, watch: W): boolean {
  const known = buckets.get(name);
  if (known instanceof Set) known.add(watch);
  else buckets.set(name, known === undefined ? watch : new Set([known, watch]));
  return known === undefined;
}

/** Returns whether the watch was the last of its bucket. */
function deleteFrom<W>(buckets: Buckets<W>, name: Key, watch: W): boolean {
  const known = buckets.get(name);
  const isLast = known instanceof Set ? known.delete(watch) && known.size === 0 : known === watch;
  return isLast && buckets.delete(name);
}

function visitIn<W extends KeyRange>(
  bucket: W | Set<W> | undefined,
  key: Key,
  visit: (watch: W) => void,
  seen: Set<object> | undefined,
): number {
  if (bucket === undefined || seen?.has(bucket) === true) return 0;
  seen?.add(bucket);
  for (const watch of bucket instanceof Set ? bucket : [bucket]) {
    if (seen !== undefined || hasKey(watch, key)) visit(watch);
  }
  return bucket instanceof Set ? bucket.size : 1;
}
