import { PackedRecords, type ValueList } from "@meridian/storage";
import type { HeldNode, SnapshotRecord, SnapshotSink, StoredValue } from "@meridian/tree";
import { plainNodeBytesMax, PlainNodeWriter } from "@meridian/wire";
import { encodeRecord } from "./snapshot-codec.ts";

/** Size of the length prefix of each record; see `PackedRecords`. */
const lengthBytes = 4;
/** The initial buffer size. Most slices are smaller than this. */
const usualBytes = 256 * 1024;

/** Encodes the records of a tree's snapshot. */
export class SnapshotEncoder implements SnapshotSink {
  #bytes: Buffer = Buffer.allocUnsafe(usualBytes);
  #writer = new PlainNodeWriter(this.#bytes);
  #end = 0;
  readonly #placeOf: ((value: StoredValue) => number) | undefined;

  /** `list` takes the stored values. Without it, records have all data, and no old revisions. */
  constructor(list?: ValueList) {
    this.#placeOf = list && ((value) => 1 + list.placeOf(value));
  }

  add(record: SnapshotRecord): void {
    if (record.kind === "versions" && this.#placeOf === undefined) return;
    const encoded = encodeRecord(record, this.#placeOf);
    this.#makeRoom(encoded.byteLength);
    this.#bytes.set(encoded, this.#end + lengthBytes);
    this.#close(this.#end + lengthBytes + encoded.byteLength);
  }

  addPlain(node: HeldNode): boolean {
    const { stored } = node;
    const value = stored && this.#placeOf ? this.#placeOf(stored) : 0;
    this.#makeRoom(node.path.length + (value === 0 ? node.dataLength : 0) + plainNodeBytesMax);
    const end = this.#writer.write(node, this.#end + lengthBytes, value);
    if (end !== undefined) this.#close(end);
    return end !== undefined;
  }

  /**
   * Returns the records encoded since the last call. Their buffer is reused for the next record.
   */
  take(): PackedRecords {
    const records = new PackedRecords(this.#bytes.subarray(0, this.#end));
    this.#end = 0;
    return records;
  }

  /** Ends a record. */
  #close(end: number): void {
    this.#bytes.writeUInt32BE(end - this.#end - lengthBytes, this.#end);
    this.#end = end;
  }

  #makeRoom(recordBytes: number): void {
    const needed = this.#end + lengthBytes + recordBytes;
    if (needed <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafe(Math.max(needed, 2 * this.#bytes.length));
    larger.set(this.#bytes.subarray(0, this.#end));
    this.#bytes = larger;
    this.#writer = new PlainNodeWriter(larger);
  }
}
