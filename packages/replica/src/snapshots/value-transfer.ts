import type { Clock } from "@meridian/serving";
import type { SnapshotRecords, StoredValue, ValueList } from "@meridian/storage";
import { SnapshotRecord } from "@meridian/wire";
import { yieldTurn } from "./restore-tree.ts";

/** The first byte of a record with `SnapshotRecord.listed`. */
const listedTag = 0x52;
/** The size of a batch, and of the largest part of a value. */
const batchBytes = 512 * 1024;

/** Yields the values of a snapshot as records, for a member that has other files. */
export async function* sendValues(
  values: readonly StoredValue[],
  clock: Clock,
): AsyncGenerator<readonly Uint8Array[]> {
  let batch = [] as Uint8Array[];
  let bytes = 0;
  for (const value of values) {
    await value.prefetch();
    const whole = value.read();
    const low = value.low >>> 0;
    const high = value.high >>> 0;
    for (let at = 0; at < whole.byteLength; at += batchBytes) {
      const data = whole.subarray(at, at + batchBytes);
      const more = at + batchBytes < whole.length;
      batch.push(SnapshotRecord.encode({ listed: { data, low, high, more } }));
      if ((bytes += data.byteLength) < batchBytes) continue;
      yield batch;
      batch = [];
      bytes = 0;
      await yieldTurn(clock);
    }
  }
  if (batch.length > 0) yield batch;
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
      const listed = record[0] === listedTag ? SnapshotRecord.decode(record).listed : undefined;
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
