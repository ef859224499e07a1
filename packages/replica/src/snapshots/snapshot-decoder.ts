import type { PackedRecords } from "@meridian/storage";
import type { StoredValue, TreeRestorer } from "@meridian/tree";
import { PlainNodeReader } from "@meridian/wire";
import { decodeRecord } from "./snapshot-codec.ts";
import { listedAt } from "./value-records.ts";

/** Decodes a chunk of a snapshot into a tree, record by record. */
export class SnapshotDecoder {
  readonly #restorer: TreeRestorer;
  readonly #records: PackedRecords;
  readonly #node: PlainNodeReader;
  readonly #listed: readonly StoredValue[];
  #from: number | undefined;

  constructor(restorer: TreeRestorer, records: PackedRecords, listed: readonly StoredValue[] = []) {
    this.#listed = listed;
    this.#restorer = restorer;
    this.#records = records;
    this.#node = new PlainNodeReader(records.bytes);
    this.#from = records.next(0);
  }

  /**
   * Adds up to `recordsMax` records and returns how many were added. Returns fewer only at the end
   * of the data.
   * @throws {Error} if a record is in an unknown format from a newer release.
   */
  decode(recordsMax: number): number {
    const records = this.#records;
    const node = this.#node;
    const listed = this.#listed;
    for (let count = 0; count < recordsMax; count += 1) {
      if (this.#from === undefined) return count;
      const to = records.end(this.#from);
      if (node.read(this.#from, to))
        this.#restorer.addPlain(node, node.value === 0 ? undefined : listedAt(listed, node.value));
      // Copy the record, because any retained part, such as a session's secret, would keep the
      // whole chunk in memory.
      else
        this.#restorer.add(
          decodeRecord(Buffer.from(records.bytes.subarray(this.#from, to)), listed),
        );
      this.#from = records.next(to);
    }
    return recordsMax;
  }
}
