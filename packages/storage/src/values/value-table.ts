import { FiledValue, type ValueFile } from "./filed-value.ts";

/** An entry is `file · offset · length · crc32 · hash low · hash high`, each of 32 bits. */
const entryBytes = 24;
const entriesPerRecord = 10_000;

/** What a table says of a file. */
type FileEntry = Pick<ValueFile, "name" | "key" | "bytes">;

/** The locations of a snapshot's values on this member's disk. */
export interface ValueTable {
  readonly files: readonly ValueFile[];
  readonly values: readonly FiledValue[];
}

/** Encodes a table: one record with the files as JSON, then records with the values' entries. */
export async function* encodeTable({ files, values }: ValueTable): AsyncGenerator<Uint8Array[]> {
  const numbers = new Map(files.map((file, number) => [file, number]));
  const entries = files.map(({ name, key, bytes }): FileEntry => ({ name, key, bytes }));
  yield [Buffer.from(JSON.stringify(entries))];
  for (let first = 0; first < values.length; first += entriesPerRecord) {
    const some = values.slice(first, first + entriesPerRecord);
    const record = Buffer.allocUnsafe(some.length * entryBytes);
    let end = 0;
    for (const { file, at, byteLength, checksum, low, high } of some) {
      for (const field of [numbers.get(file) as number, at, byteLength, checksum, low, high])
        end = record.writeInt32BE(field, end);
    }
    yield [record];
  }
}

/** Decodes the records of `encodeTable`. */
export async function decodeTable(
  batches: AsyncIterable<Iterable<Uint8Array>>,
  reader: ValueFile["reader"],
): Promise<ValueTable> {
  let files: readonly ValueFile[] | undefined;
  const values: FiledValue[] = [];
  for await (const batch of batches) {
    for (const record of batch) {
      if (files !== undefined) addValues(record, files, values);
      else {
        const entries = JSON.parse(Buffer.from(record).toString()) as FileEntry[];
        files = entries.map((entry) => ({ ...entry, reader, isDeleted: false }));
      }
    }
  }
  return { files: files ?? [], values };
}

function addValues(record: Uint8Array, files: readonly ValueFile[], values: FiledValue[]): void {
  const view = new DataView(record.buffer, record.byteOffset, record.byteLength);
  let at = 0;
  const field = (number: number): number => view.getInt32(at + 4 * number);
  for (; at < record.byteLength; at += entryBytes) {
    const file = files[field(0)] as ValueFile;
    const value = new FiledValue(file, field(2), field(3), field(4), field(5));
    value.at = field(1);
    values.push(value);
  }
}
