/** What a client sent: a packet, or the beginning of one that is too long. */
export type Received =
  | { readonly kind: "packet"; readonly bytes: Buffer }
  | { readonly kind: "too-long"; readonly head: Buffer; readonly length: number };

/** Kept of a packet that is too long: the header of a request. */
const headBytes = 8;
/** Chunks are joined as they arrive up to this size. */
const smallBytesMax = 8 * 1024;

/**
 * Cuts the bytes of a connection into packets, each with its length before it. One that is longer
 * than allowed is passed over without being kept.
 */
export class PacketReader {
  readonly #bytesMax: number;
  #chunks: Buffer[] = [];
  #bytes = 0;
  /** Bytes of a packet that is too long and have not come yet. */
  #skipped = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Bytes of the packet that is not whole. */
  get unreadBytes(): number {
    return this.#bytes;
  }

  push(chunk: Buffer): void {
    // A packet that arrives byte by byte must not keep a buffer for each.
    const last = this.#chunks.at(-1);
    if (last === undefined || last.byteLength + chunk.byteLength > smallBytesMax)
      this.#chunks.push(chunk);
    else this.#chunks[this.#chunks.length - 1] = Buffer.concat([last, chunk]);
    this.#bytes += chunk.byteLength;
  }

  /** The next four bytes, which stay; undefined if fewer are here. */
  peek(): Buffer | undefined {
    return this.#bytes < 4 ? undefined : this.#head(4).subarray(0, 4);
  }

  /** All bytes that are here, for a reader of another protocol. */
  takeAll(): Buffer {
    return this.#take(this.#bytes);
  }

  /** Whether the next packet cannot be one, which its length alone tells. */
  get isTooLong(): boolean {
    const length = this.peek()?.readInt32BE(0) ?? 0;
    return length < 0 || length > this.#bytesMax;
  }

  /** The next packet; undefined until all of it is here. A negative length counts as too long. */
  next(): Received | undefined {
    this.#skip();
    if (this.#skipped > 0 || this.#bytes < 4) return undefined;
    const length = this.#head(4).readInt32BE(0);
    if (length < 0 || length > this.#bytesMax) return this.#refuse(length);
    if (this.#bytes < length + 4) return undefined;
    return { kind: "packet", bytes: this.#take(length + 4).subarray(4) };
  }

  #refuse(length: number): Received | undefined {
    if (length < headBytes) return { kind: "too-long", head: Buffer.alloc(headBytes), length };
    if (this.#bytes < headBytes + 4) return undefined;
    const head = Buffer.from(this.#take(headBytes + 4).subarray(4));
    this.#skipped = length - headBytes;
    this.#skip();
    return { kind: "too-long", head, length };
  }

  #skip(): void {
    const count = Math.min(this.#skipped, this.#bytes);
    if (count === 0) return;
    this.#take(count);
    this.#skipped -= count;
  }

  #take(count: number): Buffer {
    const joined = this.#head(count);
    if (joined.byteLength === count) this.#chunks.shift();
    else this.#chunks[0] = joined.subarray(count);
    this.#bytes -= count;
    return joined.subarray(0, count);
  }

  /** The first chunk, with at least `count` bytes. A large packet is joined only once. */
  #head(count: number): Buffer {
    const [first] = this.#chunks;
    if (first !== undefined && first.byteLength >= count) return first;
    const joined = Buffer.concat(this.#chunks);
    this.#chunks = [joined];
    return joined;
  }
}
