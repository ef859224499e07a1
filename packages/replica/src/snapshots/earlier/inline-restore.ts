import { PackedRecords, StorageError, type StoredValue, type Values } from "@meridian/storage";
import type { TreeRestorer } from "@meridian/tree";
import { SnapshotDecoder } from "../snapshot-decoder.ts";

/**
 * The value store of a tree whose snapshot has an earlier form, with all data in its records. If
 * the snapshot also lists that data, the tree takes the listed values, and needs no third copy.
 */
export class InlineRestore {
  readonly #values: Values;
  /** The listed values by their hashes. */
  readonly #listed: Map<string, StoredValue>;

  constructor(values: Values) {
    this.#values = values;
    this.#listed = new Map(values.listed.map((value) => [keyOf(value), value]));
  }

  put(data: Uint8Array, hash: Pick<StoredValue, "low" | "high">): StoredValue {
    const known = this.#listed.get(keyOf(hash));
    return known && bytesOf(known).equals(data) ? known : this.#values.put(data, hash);
  }

  hold(values: readonly StoredValue[]): () => void {
    return this.#values.hold(values);
  }

  /** Adds the old revisions, whose records are the list's last value. Returns false for none. */
  addRevisions(restorer: TreeRestorer): boolean {
    const { listed } = this.#values;
    const records = new PackedRecords(bytesOf(listed.at(-1)));
    return new SnapshotDecoder(restorer, records, listed).decode(Infinity) > 0;
  }
}

function keyOf({ low, high }: Pick<StoredValue, "low" | "high">): string {
  return `${low} ${high}`;
}

/** Empty for a damaged value. The storage reports it, and the present data does not need it. */
function bytesOf(value: StoredValue | undefined): Buffer {
  try {
    return Buffer.from(value?.read() ?? []);
  } catch (error) {
    if (error instanceof StorageError && error.repairable) return Buffer.of();
    throw error;
  }
}
