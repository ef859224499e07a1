import { Buffer } from "node:buffer";

/** Larger blocks would save little time, and one living slice would keep more memory alive. */
const blockBytes = 8 * 1024;

/** Allocates buffers whose contents are undefined. */
export interface Allocator {
  allocUnsafe(bytes: number): Buffer;
}

/**
 * Allocates small buffers that live about equally long. A slice of Node.js's own pool keeps up to
 * 64 KiB alive, most of which holds the requests and answers of that moment.
 */
export class BytePool implements Allocator {
  #block: Buffer = Buffer.alloc(0);
  #usedBytes = 0;

  allocUnsafe(bytes: number): Buffer {
    if (2 * bytes >= blockBytes) return Buffer.allocUnsafeSlow(bytes);
    if (this.#usedBytes + bytes > this.#block.length) {
      this.#block = Buffer.allocUnsafeSlow(blockBytes);
      this.#usedBytes = 0;
    }
    return this.#block.subarray(this.#usedBytes, (this.#usedBytes += bytes));
  }
}
