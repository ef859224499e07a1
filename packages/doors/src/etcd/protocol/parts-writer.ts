import { Buffer } from "node:buffer";
import protobuf from "protobufjs";

/**
 * Smaller values are copied, because the tree keeps them in shared buffers. Copies are dear: V8
 * collects the whole heap for each 64 MiB of new buffers.
 */
const valueBytesMin = 4 * 1024 + 1;

/**
 * Writes a message without copying its large values. The length of a nested message is known only
 * at its end, so the standard writer copies each value once for that message, and again for every
 * enclosing message.
 */
export class PartsWriter extends protobuf.BufferWriter {
  /** Large values with their positions. */
  readonly #values: { at: number; readonly bytes: Uint8Array }[] = [];
  /**
   * Two numbers for each unfinished message: its start position, and the number of large values
   * that precede it.
   */
  readonly #begun: number[] = [];

  override bytes(value: Uint8Array | string): this {
    if (typeof value === "string" || value.byteLength < valueBytesMin) {
      super.bytes(value);
      return this;
    }
    this.uint32(value.byteLength);
    this.#values.push({ at: this.pos, bytes: value });
    return this;
  }

  override fork(): this {
    this.#begun.push(this.pos, this.#values.length);
    return this;
  }

  /** Completes the innermost message and inserts its length before it. */
  override ldelim(): this {
    const firstValue = this.#begun.pop() ?? 0;
    const at = this.#begun.pop() ?? 0;
    const end = this.pos;
    const values = this.#values;
    let length = end - at;
    for (let place = firstValue; place < values.length; place += 1) {
      length += values[place]?.bytes.byteLength ?? 0;
    }
    // The length is written twice: first after the message to reserve space, then before it.
    this.uint32(length);
    const lengthBytes = this.pos - end;
    this.buf.copyWithin(at + lengthBytes, at, end);
    this.pos = at;
    this.uint32(length);
    this.pos = end + lengthBytes;
    for (let place = firstValue; place < values.length; place += 1) {
      const moved = values[place];
      if (moved !== undefined) moved.at += lengthBytes;
    }
    return this;
  }

  /** Returns the encoded message as a list of parts, in order. */
  parts(): readonly Buffer[] {
    const parts: Buffer[] = [];
    let from = 0;
    for (const { at, bytes } of this.#values) {
      parts.push(bufferOf(this.buf.subarray(from, at)), bufferOf(bytes));
      from = at;
    }
    if (from < this.pos) parts.push(bufferOf(this.buf.subarray(from, this.pos)));
    return parts;
  }
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
