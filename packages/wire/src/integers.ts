import type { Reader } from "protobufjs/minimal.js";
import { WireError } from "./wire-error.ts";

/**
 * Integers on the wire become JavaScript numbers, never Long or bigint. Indexes, terms and
 * milliseconds stay far below 2^53, and allocating an object per number would cost more than the
 * rest of decoding. A value that a number cannot represent exactly is rejected in both encoding and
 * decoding.
 */

const TWO_POW_32 = 0x1_0000_0000;

/**
 * Reads a varint of up to 64 bits.
 * @throws {WireError} BAD_INTEGER if it is above 2^53 - 1.
 */
export function readUint64(reader: Reader): number {
  const { buf, len } = reader;
  let pos = reader.pos;
  let value = 0;
  // 28 bits fit in a small integer, so the common case uses only integer arithmetic.
  for (let shift = 0; shift < 28; shift += 7) {
    if (pos >= len) throw new WireError("MALFORMED", "a number is truncated");
    const byte = buf[pos++] as number;
    value |= (byte & 127) << shift;
    if (byte < 128) {
      reader.pos = pos;
      return value;
    }
  }
  for (let scale = 2 ** 28; scale <= 2 ** 63; scale *= 128) {
    if (pos >= len) throw new WireError("MALFORMED", "a number is truncated");
    const byte = buf[pos++] as number;
    value += (byte & 127) * scale;
    if (byte < 128) {
      reader.pos = pos;
      // A sum at or above 2^53 may be rounded, but never to a value below 2^53.
      if (value > Number.MAX_SAFE_INTEGER) throw badInteger(value);
      return value;
    }
  }
  throw new WireError("MALFORMED", "a number is longer than ten bytes");
}

/**
 * Reads a zigzag varint of up to 64 bits.
 * @throws {WireError} BAD_INTEGER if its magnitude is above 2^53 - 1.
 */
export function readSint64(reader: Reader): number {
  const { low, high } = reader.sint64();
  const value = high * TWO_POW_32 + (low >>> 0);
  if (!Number.isSafeInteger(value)) throw badInteger(Math.abs(value));
  return value;
}

/** Reads a packed list of varints and appends it to `to`. */
export function readPackedUint64(reader: Reader, to: number[]): void {
  const end = reader.size() + reader.pos;
  if (end > reader.len) throw new WireError("MALFORMED", "a list of numbers is truncated");
  while (reader.pos < end) to.push(readUint64(reader));
  if (reader.pos !== end)
    throw new WireError("MALFORMED", "a number extends past the end of its list");
}

/**
 * Returns a safe integer that lies in `[least, greatest]`.
 * @throws {WireError} BAD_INTEGER for any other number.
 */
export function integerWithin(value: number, least: number, greatest: number): number {
  if (Number.isSafeInteger(value) && value >= least && value <= greatest) return value;
  throw badInteger(value);
}

/** The error for a number that does not fit its field. */
export function badInteger(value: number): WireError {
  const limit = value >= TWO_POW_32 ? "2^53 - 1" : "its field";
  return new WireError("BAD_INTEGER", `${value} is not an integer within the range of ${limit}`);
}
