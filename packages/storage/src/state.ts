import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import type { NodeId } from "@meridian/consensus";
import { upgradedState } from "./earlier/first-format.ts";
import { generationChain } from "./keys.ts";
import { laterFormat, StorageError } from "./storage-error.ts";
import { readUint53, uint53Bytes, writeUint32, writeUint53 } from "./uint53.ts";

/** Start and end of the log. */
export interface LogExtent {
  /** Number of times that a snapshot has replaced the log. */
  readonly generation: number;
  readonly firstIndex: number;
  /** Term at `firstIndex - 1`. */
  readonly termBefore: number;
  /** First index of the first record that is still needed; at most `firstIndex`. */
  readonly recordsFrom: number;
  /** The checksum that the record at `recordsFrom` is chained to. */
  readonly chainBefore: number;
  readonly lastIndex: number;
  /** Chained checksum of the last record. */
  readonly lastChain: number;
}

/**
 * The state written with every batch, alongside its records. A batch is atomic, so the state always
 * describes exactly the records in the table. Any mismatch indicates later damage.
 */
export interface DurableState {
  /** Sequence number of the batch. A new member's first batch is 1. */
  readonly sequence: number;
  readonly log: LogExtent;
  readonly commitIndex: number;
  /** Term in the member file at the time of writing. The file may be ahead, but never behind. */
  readonly term: number;
  readonly vote: NodeId | undefined;
  /** Revision of the member file at the time of writing; 0 in the first format. */
  readonly memberRevision: number;
  /** Checksum of the current snapshot's description; undefined without a snapshot. */
  readonly snapshotChecksum: number | undefined;
}

/** Extent of an empty log that starts after `index`. */
export function emptyExtent(generation: number, index: number, term: number): LogExtent {
  const chain = generationChain(generation);
  return {
    generation,
    firstIndex: index + 1,
    termBefore: term,
    recordsFrom: index + 1,
    chainBefore: chain,
    lastIndex: index,
    lastChain: chain,
  };
}

/**
 * Returns the same extent with a different end. It copies field by field, since this runs for every
 * write.
 */
export function endingAt(log: LogExtent, lastIndex: number, lastChain: number): LogExtent {
  return {
    generation: log.generation,
    firstIndex: log.firstIndex,
    termBefore: log.termBefore,
    recordsFrom: log.recordsFrom,
    chainBefore: log.chainBefore,
    lastIndex,
    lastChain,
  };
}

const format = 2;
const longFields = 8;
/** Size of the state without its vote. */
const fixedBytes = 4 + 1 + longFields * uint53Bytes + 4 * 4 + 1;

/**
 * Encodes the state. Numbers are big-endian.
 *
 *     crc32 u32 · format u8 · sequence, firstIndex, termBefore, recordsFrom, lastIndex,
 *     commitIndex, term, memberRevision: u64 each · generation, chainBefore, lastChain,
 *     snapshotChecksum: u32 each · flags u8 · vote
 */
export function encodeState(state: DurableState): Buffer {
  const { log, vote = "" } = state;
  // Every byte is overwritten below. Zeroed memory would need a separate, more expensive
  // allocation.
  const value = Buffer.allocUnsafe(fixedBytes + Buffer.byteLength(vote));
  value[4] = format;
  let offset = writeUint53(value, state.sequence, 5);
  offset = writeUint53(value, log.firstIndex, offset);
  offset = writeUint53(value, log.termBefore, offset);
  offset = writeUint53(value, log.recordsFrom, offset);
  offset = writeUint53(value, log.lastIndex, offset);
  offset = writeUint53(value, state.commitIndex, offset);
  offset = writeUint53(value, state.term, offset);
  offset = writeUint53(value, state.memberRevision, offset);
  offset = writeUint32(value, log.generation, offset);
  offset = writeUint32(value, log.chainBefore, offset);
  offset = writeUint32(value, log.lastChain, offset);
  offset = writeUint32(value, state.snapshotChecksum ?? 0, offset);
  value[offset] =
    (state.snapshotChecksum === undefined ? 0 : 1) + (state.vote === undefined ? 0 : 2);
  value.write(vote, fixedBytes);
  writeUint32(value, crc32(value.subarray(4)), 0);
  return value;
}

/**
 * Decodes the output of `encodeState`.
 * @throws {StorageError} CORRUPT.
 */
export function decodeState(stored: Buffer): DurableState {
  const value = upgradedState(stored);
  if (value.length < fixedBytes || crc32(value.subarray(4)) !== value.readUInt32BE(0)) {
    throw new StorageError("CORRUPT", "the state record of the table does not match its checksum");
  }
  if (value[4] !== format) throw laterFormat("the state record", value[4]);
  const long = (i: number): number => readUint53(value, 5 + i * uint53Bytes);
  const short = (i: number): number => value.readUInt32BE(5 + longFields * uint53Bytes + i * 4);
  const flags = value[fixedBytes - 1] as number;
  return {
    sequence: long(0),
    log: {
      firstIndex: long(1),
      termBefore: long(2),
      recordsFrom: long(3),
      lastIndex: long(4),
      generation: short(0),
      chainBefore: short(1),
      lastChain: short(2),
    },
    commitIndex: long(5),
    term: long(6),
    memberRevision: long(7),
    snapshotChecksum: (flags & 1) === 0 ? undefined : short(3),
    vote: (flags & 2) === 0 ? undefined : value.toString("utf8", fixedBytes),
  };
}
