import { Buffer } from "node:buffer";
import protobuf from "protobufjs/minimal.js";
import type { Allocator } from "./byte-pool.ts";
import { badInteger } from "./integers.ts";

/** Values smaller than this are copied, because a separate part would be no cheaper. */
const largeBytesMin = 16 * 1024;
/** Room for a tag and a number, or for a tag and a length. */
const fieldBytesMax = 16;
/** Below this length, a loop encodes a string faster than a call into Node.js. */
const shortUnitsMax = 40;
const TWO_POW_32 = 0x1_0000_0000;

/**
 * Writes the fields of a protobuf message, each with its tag. A large value is only referenced
 * until the message is taken, so it is copied at most once, however deeply it is nested.
 *
 * Methods for integers throw `WireError` BAD_INTEGER if the value does not fit the field.
 */
export class Writer {
  #bytes: Buffer = Buffer.allocUnsafeSlow(4096);
  #at = 0;
  /** The large values, each with the position in `#bytes` at which it belongs. */
  #large: { at: number; readonly value: Uint8Array }[] = [];
  #largeBytes = 0;

  /** Size of the buffer that this writer keeps between messages. */
  get capacity(): number {
    return this.#bytes.length;
  }

  uint32(tag: number, value: number): void {
    if (value >>> 0 !== value) throw badInteger(value);
    this.#field(tag, value, 0);
  }

  uint64(tag: number, value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) throw badInteger(value);
    this.#field(tag, value >>> 0, Math.floor(value / TWO_POW_32));
  }

  int32(tag: number, value: number): void {
    if ((value | 0) !== value) throw badInteger(value);
    this.#field(tag, value >>> 0, value < 0 ? 0xffff_ffff : 0);
  }

  sint32(tag: number, value: number): void {
    if ((value | 0) !== value) throw badInteger(value);
    this.#field(tag, ((value << 1) ^ (value >> 31)) >>> 0, 0);
  }

  sint64(tag: number, value: number): void {
    if (!Number.isSafeInteger(value)) throw badInteger(value);
    // The zigzag form has up to 54 bits, so the sign joins the lower half only.
    const doubled = (value < 0 ? -value - 1 : value) * 2;
    this.#field(tag, (doubled >>> 0) + (value < 0 ? 1 : 0), Math.floor(doubled / TWO_POW_32));
  }

  bool(tag: number, value: boolean): void {
    this.#field(tag, value ? 1 : 0, 0);
  }

  double(tag: number, value: number): void {
    this.#field(tag, 0, 0);
    this.#at = this.#bytes.writeDoubleLE(value, this.#at - 1);
  }

  /** Writes a packed list of 64-bit integers. */
  packed(tag: number, values: readonly number[]): void {
    const start = this.begin(tag);
    for (const value of values) this.uint64(noTag, value);
    this.end(start);
  }

  string(tag: number, text: string): void {
    if (text.length < shortUnitsMax) {
      this.#field(tag, 0, 0, text.length * 3);
      const length = protobuf.util.utf8.write(text, this.#bytes, this.#at);
      this.#bytes[this.#at - 1] = length;
      this.#at += length;
    } else {
      const length = Buffer.byteLength(text);
      this.#field(tag, length, 0, length);
      this.#at += this.#bytes.write(text, this.#at);
    }
  }

  bytes(tag: number, value: Uint8Array): void {
    const { length } = value;
    if (length < largeBytesMin) {
      this.#field(tag, length, 0, length);
      this.#bytes.set(value, this.#at);
      this.#at += length;
    } else {
      this.#field(tag, length, 0);
      this.#large.push({ at: this.#at, value });
      this.#largeBytes += length;
    }
  }

  /** Starts a nested message. Pass the result to `end` after writing its fields. */
  begin(tag: number): number {
    this.#field(tag, 0, 0);
    return this.#at;
  }

  /** Completes a nested message. If its length needs more than one byte, the content moves. */
  end(start: number): void {
    const end = this.#at;
    const large = this.#large;
    let length = end - start;
    let first = large.length;
    for (; first > 0 && large[first - 1]!.at > start; first -= 1) {
      length += large[first - 1]!.value.length;
    }
    if (length < 128) {
      this.#bytes[start - 1] = length;
      return;
    }
    const shift = Math.floor((31 - Math.clz32(length)) / 7);
    if (end + fieldBytesMax > this.#bytes.length) this.#grow(0);
    this.#bytes.copyWithin(start + shift, start, end);
    this.#at = start - 1;
    this.#field(noTag, length, 0);
    this.#at = end + shift;
    for (; first < large.length; first += 1) large[first]!.at += shift;
  }

  /** Takes the message as one new buffer. The writer is then empty. */
  take(allocator: Allocator = Buffer): Buffer {
    if (this.#largeBytes === 0) return this.#takeOwn(0, allocator);
    return Buffer.concat(this.takeParts(0));
  }

  /**
   * Takes the message in parts, among which are the large values themselves. The first part starts
   * with `roomBytes` for the caller to fill. The writer is then empty.
   */
  takeParts(roomBytes: number): Buffer[] {
    const own = this.#takeOwn(roomBytes, Buffer);
    if (this.#largeBytes === 0) return [own];
    const parts: Buffer[] = [];
    let from = 0;
    for (const { at, value } of this.#large) {
      const view = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
      parts.push(own.subarray(from, roomBytes + at), view);
      from = roomBytes + at;
    }
    if (from < own.length) parts.push(own.subarray(from));
    this.#large = [];
    this.#largeBytes = 0;
    return parts;
  }

  #takeOwn(roomBytes: number, allocator: Allocator): Buffer {
    const own = allocator.allocUnsafe(roomBytes + this.#at);
    own.set(new Uint8Array(this.#bytes.buffer, 0, this.#at), roomBytes);
    this.#at = 0;
    return own;
  }

  /** Writes a tag and a varint given as two halves, and makes room for `moreBytes` after them. */
  #field(tag: number, lowBits: number, highBits: number, moreBytes = 0): void {
    if (this.#at + fieldBytesMax + moreBytes > this.#bytes.length) this.#grow(moreBytes);
    const bytes = this.#bytes;
    let at = this.#at;
    for (let rest = tag; rest > 0; rest >>>= 7) bytes[at++] = rest > 127 ? rest | 128 : rest;
    let low = lowBits;
    for (let high = highBits; high > 0 || low > 127; high >>>= 7) {
      bytes[at++] = low | 128;
      low = ((low >>> 7) | (high << 25)) >>> 0;
    }
    bytes[at] = low;
    this.#at = at + 1;
  }

  #grow(moreBytes: number): void {
    const bytes = Buffer.allocUnsafeSlow(this.#bytes.length * 2 + moreBytes);
    this.#bytes.copy(bytes, 0, 0, this.#at);
    this.#bytes = bytes;
  }
}

/** Stands for the tag of a number that has none: a length, or an item of a packed list. */
const noTag = 0;
