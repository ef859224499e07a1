import type { Storage } from "@meridian/storage";
import type { Tree } from "@meridian/tree";

/** Says what the next snapshot would write, and what it would free in the files of values. */
export class ValueBalance {
  readonly #storage: Storage;
  readonly #tree: () => Tree;
  /** `#surplus` at the time of the last snapshot. */
  #settledBytes: number;

  constructor(storage: Storage, tree: () => Tree) {
    this.#storage = storage;
    this.#tree = tree;
    this.#settledBytes = this.#surplus();
  }

  /** The size of a snapshot that refers to stored data; undefined if the tree has none. */
  get referringBytes(): number | undefined {
    const { footprint, versions } = this.#tree();
    const { snapshotBytes, storedBytes } = footprint;
    // A reference takes about a quarter of its heap.
    return storedBytes > 0 ? snapshotBytes - storedBytes + versions.total.heapBytes / 4 : undefined;
  }

  /** The size of the values that have died since the last snapshot. */
  get deadBytes(): number {
    return this.#surplus() - this.#settledBytes;
  }

  /** The data that the last snapshot has a second copy of, as after a restore. */
  get doubledBytes(): number {
    const { log, values } = this.#storage;
    const isDoubled = log.snapshot() !== undefined && values.listed.length === 0;
    return isDoubled ? this.#tree().footprint.storedBytes : 0;
  }

  /** Call this at the moment that a snapshot shows, and the result once that is current. */
  begin(): () => void {
    const bytes = this.#surplus();
    return () => void (this.#settledBytes = bytes);
  }

  #surplus(): number {
    const { footprint, versions } = this.#tree();
    return this.#storage.values.putBytes - footprint.storedBytes - versions.total.bytes;
  }
}
