import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import { uint53Bytes, writeUint32, writeUint53 } from "./uint53.ts";

/** Table key for the identity of the member that owns the table. */
export const identityKey: Buffer = Buffer.from("identity");
/** Table key for the state record, which is used by batches without entries. */
export const stateKey: Buffer = Buffer.from("state");
/** Table key for the current snapshot's description. */
export const snapshotKey: Buffer = Buffer.from("snapshot");
/** Table key for the births of other members. */
export const acquaintancesKey: Buffer = Buffer.from("acquaintances");

const logPrefix = Buffer.from("log/");

/**
 * Returns the key of the log record that starts at `index`. A snapshot that replaces the log starts
 * a new generation. One small batch can therefore invalidate any number of old records, which are
 * deleted later.
 */
export function recordKey(generation: number, index: number): Buffer {
  const key = Buffer.allocUnsafe(logPrefix.length + 4 + uint53Bytes);
  key.set(logPrefix);
  writeUint32(key, generation, logPrefix.length);
  writeUint53(key, index, logPrefix.length + 4);
  return key;
}

/** Parses the generation and index from a log record's key. Returns undefined for any other key. */
export function parseRecordKey(
  key: Buffer,
): { readonly generation: number; readonly index: number } | undefined {
  if (key.length !== logPrefix.length + 4 + uint53Bytes) return undefined;
  const generation = key.readUInt32BE(logPrefix.length);
  const index = Number(key.readBigUInt64BE(logPrefix.length + 4));
  return { generation, index };
}

/**
 * Upper bound on generations. A range that ends at this generation's first key covers every log
 * record.
 */
export const generationMax = 0xffff_ffff;

/**
 * The checksum that seeds a generation's chain, so that records from different generations never
 * chain together.
 */
export function generationChain(generation: number): number {
  return crc32(recordKey(generation, 0));
}
