import type { Position } from "../change.ts";
import { addHash, finishHash, type Hash, hashNumber, hashText, newHash } from "../nodes/hash.ts";
import { subtractHash } from "../nodes/hash.ts";

/** What a write to a provisional zone has in common with its provisional copy. */
export interface WriteIdentity {
  /** A random id that the client has drawn. */
  readonly id: string;
  /** The region that may take the copy. */
  readonly region: string;
  /** The home that the write was sent to, and a position that it had reached before. */
  readonly after: Position | undefined;
}

/** One remembered id, or, with an empty id, the index of the last one that a list has forgotten. */
export interface IdentityRecord {
  /** The region whose client made the write, or `claims`. */
  readonly list: string;
  readonly id: string;
  readonly index: number;
}

/** The list of the writes that a region has claimed. No region has this name. */
export const claims = "/claims";
/** The number of ids in each list. */
export const identitiesMax = 20_000;
/** Maximum length of an id. */
export const identityLengthMax = 32;
const bytesPerId = 160;

interface List {
  /** The index at which each id was recorded. */
  readonly indexes: Map<string, number>;
  /** The ids in log order, starting at `first`. A map's iterator would rescan deleted entries. */
  order: string[];
  first: number;
  forgottenIndex: number;
}

/**
 * The latest writes that a home has applied for each region's clients, and those that regions have
 * claimed. Each region has a list of its own, and no id expires. A region that is cut off adds
 * nothing to its list, so the writes that were open at the cut stay however long that lasts.
 */
export class WriteIdentities {
  readonly #lists = new Map<string, List>();
  readonly #sum: Hash = { low: 0, high: 0 };
  #count = 0;

  /** Approximate memory usage. */
  get bytes(): number {
    return this.#count * bytesPerId;
  }

  has(list: string, id: string): boolean {
    return this.#lists.get(list)?.indexes.has(id) === true;
  }

  /** The index of the last write that a list has forgotten; 0 if it has forgotten none. */
  forgottenIndexOf(list: string): number {
    return this.#lists.get(list)?.forgottenIndex ?? 0;
  }

  /** Remembers an id, and forgets the oldest one of a full list. Also restores a snapshot. */
  add({ list: name, id, index }: IdentityRecord): void {
    const list = this.#lists.get(name) ?? this.#newList(name);
    if (id === "") return void (list.forgottenIndex = index);
    if (list.indexes.has(id)) return;
    list.indexes.set(id, index);
    list.order.push(id);
    this.#count += 1;
    addHash(this.#sum, hashOf(id, index));
    if (list.indexes.size > identitiesMax) this.#forgetOldest(list);
  }

  /** The records from which `add` restores this table. */
  records(): IdentityRecord[] {
    return [...this.#lists].flatMap(([list, { indexes, forgottenIndex }]) => [
      { list, id: "", index: forgottenIndex },
      ...Array.from(indexes, ([id, index]) => ({ list, id, index })),
    ]);
  }

  /** Sum of the hashes of all ids, for the digest of a replica. */
  hash(): Hash {
    return this.#sum;
  }

  #newList(name: string): List {
    const list = { indexes: new Map<string, number>(), order: [], first: 0, forgottenIndex: 0 };
    this.#lists.set(name, list);
    return list;
  }

  #forgetOldest(list: List): void {
    const id = list.order[list.first] ?? "";
    list.forgottenIndex = list.indexes.get(id) ?? 0;
    list.indexes.delete(id);
    this.#count -= 1;
    subtractHash(this.#sum, hashOf(id, list.forgottenIndex));
    list.first += 1;
    if (list.first < identitiesMax) return;
    list.order = list.order.slice(list.first);
    list.first = 0;
  }
}

function hashOf(id: string, index: number): Hash {
  const hash = newHash();
  hashText(hash, id);
  hashNumber(hash, index);
  finishHash(hash);
  return hash;
}
