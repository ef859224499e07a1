import { invariant } from "@meridian/consensus";

/** Size of an encoded number in bytes. */
export const uint53Bytes = 8;

/** Writes an index or term as eight bytes, big-endian, so that keys sort in numeric order. */
export function writeUint53(target: Buffer, value: number, offset: number): number {
  // The message is built only on failure: building it for every number would cost more than the
  // write.
  if (!(Number.isSafeInteger(value) && value >= 0))
    invariant(false, `${value} is an index or term`);
  writeUint32(target, Math.floor(value / 0x1_0000_0000), offset);
  return writeUint32(target, value >>> 0, offset + 4);
}

/**
 * Writes a length or checksum as four bytes, big-endian, and returns the offset after them. A log
 * record has dozens, and `Buffer.writeUInt32BE` takes seven calls for each.
 */
export function writeUint32(target: Buffer, value: number, offset: number): number {
  if (value >>> 0 !== value || offset + 4 > target.length)
    invariant(false, `${value} fits in the four bytes at ${offset}`);
  target[offset] = value >>> 24;
  target[offset + 1] = value >>> 16;
  target[offset + 2] = value >>> 8;
  target[offset + 3] = value;
  return offset + 4;
}

/** Reads a number written by `writeUint53`. The caller must have verified the bytes. */
export function readUint53(source: Buffer, offset: number): number {
  const high = source.readUInt32BE(offset);
  const low = source.readUInt32BE(offset + 4);
  // V8 would box the result of the multiplication, and every index that is later derived from it.
  return high === 0 ? low : high * 0x1_0000_0000 + low;
}
