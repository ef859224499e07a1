import type { Configuration } from "@meridian/consensus";
import type { Storage } from "@meridian/storage";
import type { Tree } from "@meridian/tree";
import { notedIn } from "../membership/abilities-note.ts";

/** Whether a snapshot must have all data, because the cluster may go back to an old release. */
export function isInlineUnder(configuration: Configuration): boolean {
  return !notedIn(configuration).includes("value-files");
}

/** Says what the next snapshot would write, and what it would free in the files of values. */
export class ValueBalance {
  /** See `isInlineUnder`. */
  isInline = true;
  readonly #storage: Storage;
  readonly #tree: () => Tree;
  #configuration: Configuration | undefined;
  /** `#surplus` at the time of the last snapshot. */
  #settledBytes: number;

  constructor(storage: Storage, tree: () => Tree) {
    this.#storage = storage;
    this.#tree = tree;
    this.#settledBytes = this.#surplus();
  }

  /** Takes the configuration at the applied index. */
  configure(configuration: Configuration | undefined): void {
    if (configuration === undefined || configuration === this.#configuration) return;
    this.#configuration = configuration;
    this.isInline = isInlineUnder(configuration);
  }

  /** The size of a snapshot that refers to stored data; undefined if it would have all data. */
  get referringBytes(): number | undefined {
    if (this.isInline) return undefined;
    const { footprint, versions } = this.#tree();
    const { snapshotBytes, storedBytes } = footprint;
    // A reference takes about a quarter of its heap.
    return storedBytes > 0 ? snapshotBytes - storedBytes + versions.total.heapBytes / 4 : undefined;
  }

  /** The size of the values that have died since the last snapshot. */
  get deadBytes(): number {
    return this.#surplus() - this.#settledBytes;
  }

  /** The data that the last snapshot has a second copy of, as after an upgrade or a restore. */
  get doubledBytes(): number {
    const { log, values } = this.#storage;
    const last = log.snapshot()?.configuration;
    if (this.isInline || last === undefined) return 0;
    const isDoubled = values.listed.length === 0 || isInlineUnder(last);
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
