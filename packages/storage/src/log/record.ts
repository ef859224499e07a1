import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import type { Entry, EntryKind } from "@meridian/consensus";
import { laterFormat, StorageError } from "../storage-error.ts";
import { readUint53, uint53Bytes, writeUint32, writeUint53 } from "../uint53.ts";

/** A run of consecutive entries as the table stores it. */
export interface PackedRecord {
  readonly firstIndex: number;
  readonly value: Buffer;
  /** Checksum of this record and, through `previous`, of all earlier ones. */
  readonly chain: number;
  /** Number of the file that holds the record's large entries, or 0 for none. */
  readonly file: number;
}

/** Moves the data of large entries out of their records; see `LargeData`. */
interface LargePlaces {
  readonly bytesMin: number;
  readonly placed: { readonly file: number } | undefined;
  place(data: Uint8Array): Buffer | undefined;
}

/**
 * Encoded size at which a write is split into several records, so that reading one entry stays
 * cheap.
 */
const recordBytesMax: number = 256 * 1024;

const format = 1;
/** The format number of records that contain references to large entries. */
const referringFormat = 2;
/** Flag added to an entry's kind when its data is a reference. */
const isReference = 0x80;
const headerBytes = 4 + 4 + 1 + uint53Bytes + 4 + 4;
const countAt = 9 + uint53Bytes;
const entryHeaderBytes = 1 + uint53Bytes + 4;
const noState = Buffer.alloc(0);
const none: readonly undefined[] = [];
/** The kinds of entries, each at the number that stands for it. */
export const kinds: readonly EntryKind[] = ["command", "empty", "configuration"];

/**
 * Packs consecutive entries into as few records as the size limit allows. Numbers are big-endian.
 *
 *     chain u32 · previous chain u32 · format u8 · first index u64 · count u32 · state length u32 ·
 *     state, then for each entry: kind u8 (0 command, 1 empty, 2 configuration) · term u64 ·
 *     length u32 · data
 *
 * In format 2, 128 may be added to the kind. The data is then a reference to a large entry's data:
 *
 *     file u64 · offset u64 · length u32 · crc32 of the data u32 · sealed u8
 *
 * Each record is chained to the previous one, and the last one carries the state. `large` stores
 * the data of large entries.
 */
export function packEntries(
  entries: readonly Entry[],
  previous: number,
  state: Buffer,
  large: LargePlaces,
): PackedRecord[] {
  const records: PackedRecord[] = [];
  let chain = previous;
  for (let from = 0; from < entries.length;) {
    let bytes = headerBytes;
    let to = from;
    for (; to < entries.length; to++) {
      const more = entryHeaderBytes + (entries[to] as Entry).data.byteLength;
      if (to > from && bytes + more > recordBytesMax) break;
      bytes += more;
    }
    const carried = to === entries.length ? state : noState;
    const record = packRecord(entries.slice(from, to), bytes, chain, carried, large);
    records.push(record);
    chain = record.chain;
    from = to;
  }
  return records;
}

/**
 * Verifies a record and returns its entries. Their data is a view into `value`, or is fetched with
 * `read` if it is a reference.
 * @throws {StorageError} CORRUPT if it is not the record that was written at `firstIndex` after
 * `previous`.
 */
export function unpackRecord(
  firstIndex: number,
  value: Buffer,
  previous: number,
  read: (reference: Buffer) => Buffer,
): { readonly chain: number; readonly entries: Entry[] } {
  const { chain, written } = checkContent(firstIndex, value);
  if (written !== previous) throw damaged(firstIndex, "does not follow the record before it");
  const count = value.readUInt32BE(countAt);
  const entries: Entry[] = [];
  let offset = headerBytes + value.readUInt32BE(countAt + 4);
  for (let i = 0; i < count; i++) {
    const first = value[offset] as number;
    const kind = kinds[first & ~isReference] as EntryKind;
    const term = readUint53(value, offset + 1);
    const start = offset + entryHeaderBytes;
    offset = start + value.readUInt32BE(start - 4);
    const stored = value.subarray(start, offset);
    const data = first < isReference ? stored : read(stored);
    entries.push({ index: firstIndex + i, term, kind, data });
  }
  return { chain, entries };
}

/** Returns the state that the last record of the log carries. @throws {StorageError} CORRUPT. */
export function carriedState(
  firstIndex: number,
  value: Buffer,
): { readonly chain: number; readonly state: Buffer } {
  const { chain } = checkContent(firstIndex, value);
  const bytes = value.readUInt32BE(countAt + 4);
  if (bytes === 0) throw damaged(firstIndex, "is the last one, but later records were written");
  return { chain, state: value.subarray(headerBytes, headerBytes + bytes) };
}

function packRecord(
  entries: readonly Entry[],
  bytes: number,
  previous: number,
  state: Buffer,
  large: LargePlaces,
): PackedRecord {
  // Most records are too short to contain a large entry.
  const references = bytes < large.bytesMin ? none : entries.map(({ data }) => large.place(data));
  let valueBytes = bytes + state.length;
  let file = 0;
  for (let i = 0; i < references.length; i++) {
    const reference = references[i];
    if (reference === undefined) continue;
    valueBytes += reference.byteLength - (entries[i] as Entry).data.byteLength;
    file = large.placed?.file ?? 0;
  }
  const value = Buffer.allocUnsafe(valueBytes);
  const firstIndex = (entries[0] as Entry).index;
  writeUint32(value, previous, 4);
  value[8] = file === 0 ? format : referringFormat;
  writeUint53(value, firstIndex, 9);
  writeUint32(value, entries.length, countAt);
  writeUint32(value, state.length, countAt + 4);
  value.set(state, headerBytes);
  let offset = headerBytes + state.length;
  for (let i = 0; i < entries.length; i++) {
    const { kind, term, data } = entries[i] as Entry;
    const content = references[i] ?? data;
    value[offset] = kinds.indexOf(kind) + (content === data ? 0 : isReference);
    writeUint53(value, term, offset + 1);
    writeUint32(value, content.byteLength, offset + 1 + uint53Bytes);
    offset += entryHeaderBytes;
    value.set(content, offset);
    offset += content.byteLength;
  }
  const chain = crc32(value.subarray(4), previous);
  writeUint32(value, chain, 0);
  return { firstIndex, value, chain, file };
}

/** Checks that a record is the one written under its key, regardless of its predecessor. */
function checkContent(
  firstIndex: number,
  value: Buffer,
): { readonly chain: number; readonly written: number } {
  if (value.length < headerBytes) throw damaged(firstIndex, "is truncated");
  const chain = value.readUInt32BE(0);
  const written = value.readUInt32BE(4);
  if (crc32(value.subarray(4), written) !== chain) {
    throw damaged(firstIndex, "does not match its checksum");
  }
  if (value[8] !== format && value[8] !== referringFormat) {
    throw laterFormat(`the log record at index ${firstIndex}`, value[8]);
  }
  if (readUint53(value, 9) !== firstIndex) throw damaged(firstIndex, "is in the wrong place");
  return { chain, written };
}

function damaged(firstIndex: number, how: string): StorageError {
  return new StorageError("CORRUPT", `log record at index ${firstIndex} ${how}`);
}
