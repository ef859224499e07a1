import { checkInvariant } from "../../invariant.ts";

/** Small parts share a block of this size, so that no part's overhead exceeds its content. */
const blockBytes = 16 * 1024;
/**
 * Blocks kept for reuse. The blocks of a slow message reach the old generation, where the garbage
 * collector lets a hundred megabytes of them accumulate.
 */
const spareBlocks: Buffer[] = [];
const spareBlocksMax = 256;

/**
 * The received part of a message, copied into its own memory. Node.js reads parts of several
 * streams into one block, so retaining a part as received would retain the others too. No memory is
 * reserved for the remainder, because a client may declare more than it sends.
 */
export class BegunMessage {
  /** The blocks that hold the message. All but the last are full. */
  #blocks: Buffer[] = [];
  /** Free bytes in the last block. */
  #free = 0;
  #bytes = 0;
  /** The number of bytes needed to make progress: the length of the message, or of its prefix. */
  #wantedBytes = 0;

  /** Whether no part of a message is buffered. */
  get isEmpty(): boolean {
    return this.#bytes === 0;
  }

  /** Number of bytes received so far. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Length of the whole message, or of the length prefix if that is still incomplete. */
  get wantedBytes(): number {
    return this.#wantedBytes;
  }

  /** Buffers the start of a message that needs `wantedBytes` in total. */
  begin(part: Buffer, wantedBytes: number): void {
    checkInvariant(this.#bytes === 0, "a stream has one incomplete message at a time");
    this.#wantedBytes = wantedBytes;
    this.#append(part);
  }

  /** Adds a part. Once there are enough bytes, returns them and clears the buffer. */
  add(part: Buffer): Buffer | undefined {
    const bytes = this.#bytes + part.byteLength;
    if (bytes < this.#wantedBytes) {
      this.#append(part);
      return undefined;
    }
    const last = this.#blocks.at(-1);
    const begun = last && this.#blocks.with(-1, last.subarray(0, last.byteLength - this.#free));
    const whole = Buffer.concat([...(begun ?? []), part], bytes);
    this.clear();
    return whole;
  }

  /** Discards the buffered bytes. */
  clear(): void {
    for (const block of this.#blocks) {
      const isSpare = block.byteLength === blockBytes && spareBlocks.length < spareBlocksMax;
      if (isSpare) spareBlocks.push(block);
    }
    this.#blocks = [];
    this.#free = 0;
    this.#bytes = 0;
  }

  #append(part: Buffer): void {
    if (part.byteLength <= blockBytes) return this.#appendSmall(part);
    for (let at = 0; at < part.byteLength; at += blockBytes) {
      this.#appendSmall(part.subarray(at, at + blockBytes));
    }
  }

  #appendSmall(part: Buffer): void {
    this.#bytes += part.byteLength;
    const last = this.#blocks.at(-1);
    const fitting = Math.min(this.#free, part.byteLength);
    if (last !== undefined && fitting > 0) {
      last.set(part.subarray(0, fitting), last.byteLength - this.#free);
      this.#free -= fitting;
    }
    const left = part.byteLength - fitting;
    if (left === 0) return;
    // The prefix alone does not determine how many bytes are still to come.
    const missing = Math.max(0, this.#wantedBytes - this.#bytes);
    const size = Math.min(blockBytes, left + missing);
    const spare = size === blockBytes ? spareBlocks.pop() : undefined;
    const block = spare ?? Buffer.allocUnsafeSlow(size);
    block.set(part.subarray(fitting));
    this.#free = block.byteLength - left;
    this.#blocks.push(block);
  }
}
