import type { Change, Transaction } from "../change.ts";
import { isWithin } from "@meridian/zones";
import { RootMap } from "../stores/root-map.ts";
import type { VersionedRoots } from "../values/versioned-roots.ts";
import type { HistoryEntry, HistoryPart } from "./transaction-page.ts";

/** The latest transactions of one store. It has all of them after index `floor`. */
interface Own {
  floor: number;
  entries: (HistoryEntry & { readonly bytes: number })[];
  bytes: number;
}

/** Memory for all stores together. */
const bytesMax = 8 * 1024 * 1024;
/** A larger transaction is not copied. Its store's own history begins after it. */
const transactionBytesMax = bytesMax / 64;
const partEntriesMax = 256;

/**
 * Keeps each store's latest transactions, so that a busy neighbour does not push them out with the
 * cluster's history. When memory is short, the store that has the most loses its oldest. It keeps
 * nothing while a cluster has fewer than two stores.
 */
export class StoreHistories {
  #own = new RootMap<Own>();
  #bytes = 0;

  /** `sizeOf` estimates the memory of a transaction. */
  add(
    index: number,
    transaction: Transaction,
    roots: VersionedRoots,
    sizeOf: (transaction: Transaction) => number,
  ): void {
    if (this.#own.size !== roots.count) this.#begin(roots.roots, index);
    const touched = new Set<string>();
    // Returning false goes on to the enclosing stores.
    for (const { path } of transaction.changes) this.#own.find(path, (_, at) => !touched.add(at));
    for (const root of touched) {
      const own = this.#own.get(root);
      if (own === undefined || index <= own.floor) continue;
      const part = partOf(transaction, root);
      const bytes = roots.covers(root) ? sizeOf(part) : Infinity;
      if (bytes > transactionBytesMax) this.#drop(own, index);
      else {
        own.entries.push({ index, transaction: copied(part), bytes });
        own.bytes += bytes;
        this.#bytes += bytes;
      }
    }
    while (this.#bytes > bytesMax) this.#halveLargest();
  }

  /** Lowest index after which `since` has all transactions at a path; Infinity if it has none. */
  floorAt(path: string): number {
    return this.#at(path)?.floor ?? Infinity;
  }

  /** See `ValueReader.since`. */
  since(index: number, path: string, appliedIndex: number): HistoryPart | undefined {
    const own = this.#at(path);
    if (own === undefined || index < own.floor) return undefined;
    const later = own.entries.filter((entry) => entry.index > index);
    const through = later[partEntriesMax]?.index ?? appliedIndex;
    return { entries: later.filter((entry) => entry.index <= through), through };
  }

  clear(): void {
    this.#own = new RootMap();
    this.#bytes = 0;
  }

  #at(path: string): Own | undefined {
    return this.#own.get(this.#own.find(path) ?? "");
  }

  #begin(roots: readonly string[], floor: number): void {
    for (const root of roots) {
      if (this.#own.get(root) === undefined) this.#own.set(root, { floor, entries: [], bytes: 0 });
    }
  }

  #halveLargest(): void {
    const all = [...this.#own.entries()].map(([, own]) => own);
    const largest = all.reduce((one, other) => (other.bytes > one.bytes ? other : one));
    this.#drop(largest, largest.entries[largest.entries.length >> 1]?.index ?? Infinity);
  }

  #drop(own: Own, floor: number): void {
    own.floor = floor;
    own.entries = own.entries.filter(({ index }) => index > floor);
    this.#bytes -= own.bytes;
    own.bytes = own.entries.reduce((sum, { bytes }) => sum + bytes, 0);
    this.#bytes += own.bytes;
  }
}

/** A transaction without the changes of other stores. Records of leases have no path, and stay. */
function partOf(transaction: Transaction, root: string): Transaction {
  const isKept = ({ path }: Change): boolean => !path.startsWith("/") || isWithin(path, root);
  const { changes, replaced = [] } = transaction;
  return { ...transaction, changes: changes.filter(isKept), replaced: replaced.filter(isKept) };
}

/** Copies the data, which would keep the buffers of whole log batches in memory. */
function copied({ changes, replaced = [], ...source }: Transaction): Transaction {
  const copy = (change: Change): Change =>
    change.data.byteLength === 0 ? change : { ...change, data: new Uint8Array(change.data) };
  return { ...source, changes: changes.map(copy), replaced: replaced.map(copy) };
}
