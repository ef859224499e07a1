const initialBytes = 256;
/** Values of at least this size are not copied: slow readers of the same value share its memory. */
const largeBytesMin = 16 * 1024;

/** A packet, in one buffer or in parts. */
export type Packet = Buffer | readonly Uint8Array[];

/** Writes values in ZooKeeper's wire format to a growable buffer. */
export class JuteWriter {
  #bytes: Buffer;
  /** The first four bytes are left for the length of the packet. */
  #end = 4;
  /** Large values, and the offsets at which they belong in the output. */
  #large: { readonly at: number; readonly value: Uint8Array }[] | undefined;

  constructor(bytes: number = initialBytes) {
    this.#bytes = Buffer.allocUnsafe(4 + bytes);
  }

  int(value: number): void {
    const at = this.#take(4);
    for (let byte = 0; byte < 4; byte += 1) this.#bytes[at + byte] = value >> (24 - 8 * byte);
  }

  /** Writes a safe integer as a signed 64-bit number. */
  long(value: number): void {
    this.int(Math.floor(value / 2 ** 32));
    this.int(value);
  }

  bool(value: boolean): void {
    const at = this.#take(1);
    this.#bytes[at] = value ? 1 : 0;
  }

  buffer(value: Uint8Array): void {
    this.int(value.byteLength);
    this.bytes(value);
  }

  /** Writes bytes that are already encoded. */
  bytes(value: Uint8Array): void {
    if (value.byteLength >= largeBytesMin) {
      (this.#large ??= []).push({ at: this.#end, value });
      return;
    }
    const at = this.#take(value.byteLength);
    this.#bytes.set(value, at);
  }

  text(value: string): void {
    const length = Buffer.byteLength(value);
    this.int(length);
    const at = this.#take(length);
    this.#bytes.write(value, at, "utf8");
  }

  /** The written bytes as a packet, prefixed with their length. */
  packet(): Buffer {
    const parts = this.parts();
    return Buffer.isBuffer(parts) ? parts : Buffer.concat(parts);
  }

  /** The same bytes as `packet`, without copying large values. Those values must not be mutated. */
  parts(): Packet {
    const packet = this.#bytes.subarray(0, this.#end);
    packet.writeInt32BE(this.#end - 4, 0);
    if (this.#large === undefined) return packet;
    const parts: Uint8Array[] = [];
    let from = 0;
    let length = this.#end - 4;
    for (const { at, value } of this.#large) {
      parts.push(packet.subarray(from, at), value);
      from = at;
      length += value.byteLength;
    }
    packet.writeInt32BE(length, 0);
    return [...parts, packet.subarray(from)];
  }

  /** Reserves the next bytes, and returns their offset. */
  #take(count: number): number {
    const at = this.#end;
    this.#end += count;
    if (this.#end > this.#bytes.byteLength) {
      const larger = Buffer.allocUnsafe(Math.max(this.#end, this.#bytes.byteLength * 2));
      this.#bytes.copy(larger, 0, 0, at);
      this.#bytes = larger;
    }
    return at;
  }
}
