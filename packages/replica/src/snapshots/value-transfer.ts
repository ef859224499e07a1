import type { SnapshotRecords, ValueList, ValueRun } from "@meridian/storage";
import { SnapshotRecord } from "@meridian/wire";

/** The first bytes of the records with `SnapshotRecord.listed` and `SnapshotRecord.run`. */
const tags = { listed: 0x52, run: 0x5a };
/** The size of a batch, and of the largest part of a value. */
const batchBytes = 512 * 1024;
/** The numbers of a value in `SnapshotRun.heads`. */
const headLength = 5;

type Batches = AsyncGenerator<readonly Uint8Array[]>;

/** Yields runs of values as records. A batch is valid until the next is requested. */
export async function* sendRuns(runs: AsyncIterable<ValueRun>): Batches {
  for await (const { heads, data } of runs) {
    const numbers = heads.flatMap(({ place, byteLength, checksum, low, high }) => {
      return [place, byteLength, checksum >>> 0, low >>> 0, high >>> 0];
    });
    const batch: Uint8Array[] = [SnapshotRecord.encode({ run: { heads: numbers } })];
    for (let at = 0; at === 0 || at < data.byteLength; at += batchBytes)
      batch.push(data.subarray(at, at + batchBytes));
    yield batch;
  }
}

/** Puts the values among a snapshot's records into a list, and yields all other records. */
export async function* receiveValues(batches: SnapshotRecords, list: ValueList): Batches {
  const arrival = new ValueArrival(list);
  for await (const batch of batches) {
    const others = [...batch].filter((record) => !arrival.take(record));
    await list.drain();
    if (others.length > 0) yield others;
  }
}

/** Joins the records of values. */
class ValueArrival {
  readonly #list: ValueList;
  readonly #parts: Uint8Array[] = [];
  /** The run whose bytes come next. */
  #run: { readonly heads: ValueRun["heads"]; missingBytes: number } | undefined;

  constructor(list: ValueList) {
    this.#list = list;
  }

  /** Returns false for a record that belongs to no value. */
  take(record: Uint8Array): boolean {
    const run = this.#run;
    if (run !== undefined) {
      this.#parts.push(record);
      if ((run.missingBytes -= record.byteLength) > 0) return true;
      this.#list.putRun({ heads: run.heads, data: this.#joined() });
      this.#run = undefined;
      return true;
    }
    // The snapshot would be stored, and found unreadable only after it has replaced the log.
    if (record[0] === tags.listed) throw new Error("the leader's upgrade is not finalized");
    if (record[0] !== tags.run) return false;
    const heads = headsOf(SnapshotRecord.decode(record).run?.heads ?? []);
    this.#run = { heads, missingBytes: heads.reduce((sum, it) => sum + it.byteLength, 0) };
    return true;
  }

  #joined(): Uint8Array {
    const parts = this.#parts.splice(0);
    return parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
  }
}

function headsOf(numbers: readonly number[]): ValueRun["heads"] {
  return Array.from({ length: numbers.length / headLength }, (_, at) => {
    const head = numbers.slice(at * headLength, (at + 1) * headLength);
    const [place = 0, byteLength = 0, checksum = 0, low = 0, high = 0] = head;
    return { place, byteLength, checksum, low: low | 0, high: high | 0 };
  });
}
