import { BegunMessage, invariant } from "@meridian/transport";

/** A unit of client input: a complete packet, or the start of an oversized one. */
export type Received =
  | { readonly kind: "packet"; readonly bytes: Buffer }
  | { readonly kind: "too-long"; readonly bytes: Buffer; readonly length: number };

/** Number of bytes retained from an oversized packet, which is the size of the request header. */
const headBytes = 8;
const nothing = Buffer.alloc(0);

/**
 * Splits the bytes of a connection into length-prefixed packets. An oversized packet is skipped
 * without being buffered.
 */
export class PacketReader {
  readonly #bytesMax: number;
  /** Bytes not yet split into packets. Empty while the input holds only the start of one packet. */
  #rest: Buffer = nothing;
  readonly #begun = new BegunMessage();
  /** Number of bytes of an oversized packet that have yet to arrive. */
  #skipped = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Number of buffered bytes of the incomplete packet. */
  get unreadBytes(): number {
    return this.#rest.length + this.#begun.bytes;
  }

  push(chunk: Buffer): void {
    if (!this.#begun.isEmpty) this.#rest = this.#begun.add(chunk) ?? nothing;
    else this.#rest = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
  }

  /** Discards unread input. */
  clear(): void {
    this.#rest = nothing;
    this.#begun.clear();
  }

  /** Peeks at the next four bytes; undefined if fewer have arrived. */
  peek(): Buffer | undefined {
    return this.#rest.length < 4 ? undefined : this.#rest.subarray(0, 4);
  }

  /** Removes and returns all buffered bytes, to hand them to another protocol's reader. */
  takeAll(): Buffer {
    return this.#take(this.#rest.length);
  }

  /**
   * Length of the next packet, complete or not; 0 if it is not known yet or the packet is skipped.
   */
  get nextLength(): number {
    if (!this.#begun.isEmpty) return this.#begun.wantedBytes - 4;
    this.#skip();
    return this.#rest.length < 4 || this.isTooLong ? 0 : this.#rest.readInt32BE(0);
  }

  /** The opcode of the next packet; undefined until its header has arrived. */
  get nextType(): number | undefined {
    return this.#rest.length < 4 + headBytes ? undefined : this.#rest.readInt32BE(headBytes);
  }

  /** Whether the next packet is invalid, judging by its length alone. */
  get isTooLong(): boolean {
    const length = this.#rest.length < 4 ? 0 : this.#rest.readInt32BE(0);
    return length < 0 || length > this.#bytesMax;
  }

  /**
   * The next packet; undefined until all of it has arrived. A negative length counts as too long.
   */
  next(): Received | undefined {
    this.#skip();
    if (this.#skipped > 0 || this.#rest.length < 4) return undefined;
    const length = this.#rest.readInt32BE(0);
    if (length < 0 || length > this.#bytesMax) return this.#refuse(length);
    if (this.#rest.length < length + 4) {
      invariant(this.#begun.isEmpty, "a connection has one incomplete packet at a time");
      this.#begun.begin(this.#take(this.#rest.length), length + 4);
      return undefined;
    }
    return { kind: "packet", bytes: this.#take(length + 4).subarray(4) };
  }

  /** Whether one of the complete packets that `next` has yet to return passes a test. */
  some(test: (packet: Buffer) => boolean): boolean {
    this.#skip();
    for (let at = 0; at + 4 <= this.#rest.length;) {
      const end = at + 4 + this.#rest.readUInt32BE(at);
      if (end <= this.#rest.length && test(this.#rest.subarray(at + 4, end))) return true;
      at = end;
    }
    return false;
  }

  #refuse(length: number): Received | undefined {
    if (length < headBytes) return { kind: "too-long", bytes: Buffer.alloc(headBytes), length };
    if (this.#rest.length < headBytes + 4) return undefined;
    const head = Buffer.from(this.#take(headBytes + 4).subarray(4));
    this.#skipped = length - headBytes;
    this.#skip();
    return { kind: "too-long", bytes: head, length };
  }

  #skip(): void {
    const count = Math.min(this.#skipped, this.#rest.length);
    if (count === 0) return;
    this.#take(count);
    this.#skipped -= count;
  }

  #take(count: number): Buffer {
    const rest = this.#rest;
    this.#rest = count === rest.byteLength ? nothing : rest.subarray(count);
    return rest.subarray(0, count);
  }
}
