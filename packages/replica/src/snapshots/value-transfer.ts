import type { SnapshotRecords, StoredValue, ValueList } from "@meridian/storage";
import { SnapshotRecord } from "@meridian/wire";

/** The tags of `SnapshotRecord.listed`, and of its fields. */
const tags = { listed: 0x52, data: 0x0a, low: 0x10, high: 0x18, more: 0x20 };
/** The most that a record has besides its data. */
const headBytesMax = 24;
/** The size of a batch, and of the largest part of a value. */
const batchBytes = 512 * 1024;

/** Records in one buffer. A value is read from its file straight into its record. */
class Batch {
  readonly #records: Uint8Array[] = [];
  readonly #bytes = Buffer.allocUnsafe(batchBytes + headBytesMax);
  #end = 0;

  fits(dataBytes: number): boolean {
    return this.#end + dataBytes <= batchBytes;
  }

  /** Returns the records since the last call. The next ones reuse their buffer. */
  take(): readonly Uint8Array[] {
    this.#end = 0;
    return this.#records.splice(0);
  }

  /** Adds a record, and returns the place of its data for the caller to fill. */
  add({ low, high }: StoredValue, dataBytes: number, hasMore: boolean): Uint8Array {
    const fields = [tags.low, low >>> 0, tags.high, high >>> 0, tags.more, Number(hasMore)];
    fields.push(tags.data, dataBytes);
    const bytes = fields.reduce((sum, it) => sum + varintBytes(it), dataBytes);
    const start = this.#end;
    for (let rest of [tags.listed, bytes, ...fields]) {
      for (; rest > 127; rest >>>= 7) this.#bytes[this.#end++] = rest | 128;
      this.#bytes[this.#end++] = rest;
    }
    this.#end += dataBytes;
    this.#records.push(this.#bytes.subarray(start, this.#end));
    return this.#bytes.subarray(this.#end - dataBytes, this.#end);
  }
}

function varintBytes(number: number): number {
  return Math.ceil((32 - Math.clz32(number | 1)) / 7);
}

/**
 * Yields the values of a snapshot as records, for a member that has other files. Each is checked
 * against the checksum that it was stored with. A batch is valid until the next is requested.
 */
export async function* sendValues(
  values: readonly StoredValue[],
): AsyncGenerator<readonly Uint8Array[]> {
  if (values.length === 0) return;
  const batch = new Batch();
  for (const value of values) {
    const { byteLength } = value;
    const reading = value.prefetch();
    if (reading !== undefined) await reading;
    const large = byteLength > batchBytes ? value.read() : undefined;
    for (let at = 0; at === 0 || at < byteLength; at += batchBytes) {
      const bytes = Math.min(byteLength - at, batchBytes);
      if (!batch.fits(bytes)) yield batch.take();
      const data = batch.add(value, bytes, at + bytes < byteLength);
      const source = large?.subarray(at, at + bytes) ?? value.read(data);
      if (source !== data) data.set(source);
    }
  }
  yield batch.take();
}

/** Puts the records of `sendValues` into a list, and yields all others. */
export async function* receiveValues(
  batches: SnapshotRecords,
  list: ValueList,
): AsyncGenerator<readonly Uint8Array[]> {
  const parts: Uint8Array[] = [];
  for await (const batch of batches) {
    const others: Uint8Array[] = [];
    for (const record of batch) {
      const listed = record[0] === tags.listed ? SnapshotRecord.decode(record).listed : undefined;
      if (listed === undefined) others.push(record);
      else if (listed.more) parts.push(listed.data);
      else {
        const { data, low, high } = listed;
        const whole = parts.length === 0 ? data : Buffer.concat([...parts.splice(0), data]);
        list.put(whole, { low: low | 0, high: high | 0 });
      }
    }
    await list.drain();
    if (others.length > 0) yield others;
  }
}
